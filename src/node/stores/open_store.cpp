#include "node/stores/open_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdio>
#include <fstream>

#include "model/names.hpp"
#include "node/stores/kubernetes_access.hpp"
#include "node/stores/store_access.hpp"
#include "store/consul/lease_store.hpp"
#include "store/consul/store.hpp"
#include "store/etcd/lease_store.hpp"
#include "store/etcd/store.hpp"
#include "store/etcd2/lease_store.hpp"
#include "store/etcd2/store.hpp"
#include "store/kubernetes/lease_store.hpp"
#include "store/kubernetes/store.hpp"
#include "store/zookeeper/lease_store.hpp"
#include "store/zookeeper/store.hpp"
#include "system/fd.hpp"

namespace matriarch::node {
namespace {

namespace asio = boost::asio;
namespace etcd = store::etcd;
namespace etcd2 = store::etcd2;
namespace consul = store::consul;
namespace kubernetes = store::kubernetes;
namespace zookeeper = store::zookeeper;
using model::Settings;

model::Milliseconds silence_bound(const Settings& settings) {
  return std::max<model::Milliseconds>(settings.dynamic.timing.ttl, model::Milliseconds(1000));
}

void apply_to_etcd(const Settings& settings, auto& records, auto& leases, const asio::any_io_executor& of_leases) {
  records.set_silence_bound(silence_bound(settings));
  const auto* login = std::get_if<model::EtcdSettings>(&settings.store);
  if (login == nullptr) return;
  records.set_credentials(login->username, login->password);
  asio::post(of_leases, [&leases, username = login->username, password = login->password] {
    leases.set_credentials(username, password);
  });
}

// etcd, and the embedded store, which speaks the same protocol.
class EtcdStore final : public OpenStore {
 public:
  EtcdStore(const Settings& settings, const etcd::ClientSettings& client, const StorePlace& place)
      : executor_(place.leases),
        records_(place.records, client, settings.key_prefix(), silence_bound(settings), place.report),
        leases_(place.leases, client, settings.key_prefix(), place.report, records_.progress()) {
    records_.on_suspicion([this] { asio::post(executor_, [this] { leases_.leave_silent_server(); }); });
  }

  store::RecordStore& records() override { return records_; }
  ports::LeaseStore& leases() override { return leases_; }
  void apply(const Settings& settings) override { apply_to_etcd(settings, records_, leases_, executor_); }

 private:
  asio::any_io_executor executor_;
  etcd::Store records_;
  etcd::LeaseStore leases_;
};

class Etcd2Store final : public OpenStore {
 public:
  Etcd2Store(const Settings& settings, const etcd::ClientSettings& client, const StorePlace& place)
      : executor_(place.leases),
        records_(place.records, client, settings.key_prefix(), silence_bound(settings), sessions_, place.report),
        leases_(place.leases, client, settings.key_prefix(), sessions_, place.report) {
    records_.on_suspicion([this] { asio::post(executor_, [this] { leases_.leave_silent_server(); }); });
  }

  store::RecordStore& records() override { return records_; }
  ports::LeaseStore& leases() override { return leases_; }
  void apply(const Settings& settings) override { apply_to_etcd(settings, records_, leases_, executor_); }

 private:
  asio::any_io_executor executor_;
  std::shared_ptr<etcd2::Sessions> sessions_ = std::make_shared<etcd2::Sessions>();
  etcd2::Store records_;
  etcd2::LeaseStore leases_;
};

consul::ServiceSettings service_of(const Settings& settings, const model::ConsulSettings& wanted) {
  return {.is_wanted = wanted.register_service,
          .scope = settings.scope,
          .member = settings.name.text,
          .tags = wanted.service_tags,
          .check_interval = wanted.service_check_interval,
          .tls_server_name = wanted.service_check_tls_server_name,
          .gone_after = settings.dynamic.timing.ttl * 5};
}

class ConsulStore final : public OpenStore {
 public:
  ConsulStore(const Settings& settings, const consul::ClientSettings& client, const StorePlace& place)
      : executor_(place.leases),
        records_(place.records, client, settings.key_prefix(), silence_bound(settings), sessions_, place.report),
        leases_(place.leases, client, settings.key_prefix(),
                {.name = settings.scope + "-" + settings.name.text,
                 .checks = std::get<model::ConsulSettings>(settings.store).checks},
                sessions_, place.report) {
    records_.register_service(service_of(settings, std::get<model::ConsulSettings>(settings.store)));
  }

  store::RecordStore& records() override { return records_; }
  ports::LeaseStore& leases() override { return leases_; }
  void apply(const Settings& settings) override {
    records_.set_silence_bound(silence_bound(settings));
    const auto* wanted = std::get_if<model::ConsulSettings>(&settings.store);
    if (wanted == nullptr) return;  // the store kind has changed, which takes effect at the next start
    records_.set_token(wanted->token);
    records_.register_service(service_of(settings, *wanted));
    asio::post(executor_, [this, token = wanted->token] { leases_.set_token(token); });
  }

 private:
  asio::any_io_executor executor_;
  std::shared_ptr<consul::Sessions> sessions_ = std::make_shared<consul::Sessions>();
  consul::Store records_;
  consul::LeaseStore leases_;
};

// The session outlives the agent: the next agent continues it, unless the machine has been rebooted.
std::string session_file(const std::string& run_directory) {
  return run_directory + "/zookeeper.session";
}

zookeeper::Ticket earlier_session(const std::string& run_directory) {
  zookeeper::Ticket ticket;
  std::int64_t timeout = 0;
  std::ifstream file(session_file(run_directory), std::ios::binary);
  file >> ticket.session >> timeout;
  ticket.password.resize(16);
  file.get();
  if (!file.read(ticket.password.data(), static_cast<std::streamsize>(ticket.password.size()))) return {};
  ticket.timeout = std::chrono::milliseconds(timeout);
  return ticket;
}

// The file is not synced, since it is worthless after a crash of the machine. Without it, the next agent acquires the
// lease again.
void keep_session(const std::string& run_directory, const zookeeper::Ticket& ticket) {
  const std::string path = session_file(run_directory), made = path + ".tmp";
  const system::Fd file(::open(made.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600));
  const std::string text = fmt::format("{} {}\n{}", ticket.session, ticket.timeout.count(), ticket.password);
  const bool is_written = ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (!is_written || ::rename(made.c_str(), path.c_str()) != 0) ::unlink(made.c_str());
}

std::shared_ptr<zookeeper::Sessions> sessions_at(const StorePlace& place) {
  const auto keep = [executor = place.records, directory = place.run_directory](const zookeeper::Ticket& ticket) {
    asio::post(executor, [directory, ticket] { keep_session(directory, ticket); });
  };
  return std::make_shared<zookeeper::Sessions>(earlier_session(place.run_directory), keep);
}

std::string zookeeper_prefix(const Settings& settings) {
  return std::get<model::ZooKeeperSettings>(settings.store).chroot + settings.key_prefix();
}

class ZooKeeperStore final : public OpenStore {
 public:
  ZooKeeperStore(const Settings& settings, const zookeeper::ClientSettings& client, const StorePlace& place)
      : sessions_(sessions_at(place)),
        records_(place.records, client, zookeeper_prefix(settings), silence_bound(settings), sessions_, place.report),
        leases_(place.leases, client, zookeeper_prefix(settings), sessions_, place.report) {}

  store::RecordStore& records() override { return records_; }
  ports::LeaseStore& leases() override { return leases_; }
  void apply(const Settings& settings) override { records_.set_silence_bound(silence_bound(settings)); }

 private:
  std::shared_ptr<zookeeper::Sessions> sessions_;
  zookeeper::Store records_;
  zookeeper::LeaseStore leases_;
};

kubernetes::Place place_of(const Settings& settings) {
  return kubernetes_place(settings, std::get<model::KubernetesSettings>(settings.store));
}

class KubernetesStore final : public OpenStore {
 public:
  KubernetesStore(const Settings& settings, const kubernetes::ClientSettings& client, const StorePlace& place)
      : node_(std::make_shared<kubernetes::Node>(settings.dynamic.timing.ttl)),
        records_(place.records, client, place_of(settings), silence_bound(settings), node_, place.report),
        leases_(place.leases, client, place_of(settings), node_, place.report) {}

  store::RecordStore& records() override { return records_; }
  ports::LeaseStore& leases() override { return leases_; }
  void apply(const Settings& settings) override {
    records_.set_silence_bound(silence_bound(settings));
    node_->lock.set_ttl(settings.dynamic.timing.ttl);
  }

 private:
  std::shared_ptr<kubernetes::Node> node_;
  kubernetes::Store records_;
  kubernetes::LeaseStore leases_;
};

template <typename Adapter, typename Client>
model::Result<std::unique_ptr<OpenStore>> opened(const model::Result<Client>& client, const Settings& settings,
                                                 const StorePlace& place) {
  if (!client) return std::unexpected(client.error());
  return std::make_unique<Adapter>(settings, *client, place);
}

}  // namespace

model::Result<std::unique_ptr<OpenStore>> open_store(const Settings& settings, StorePlace place) {
  switch (settings.store_kind()) {
    case model::StoreKind::kEmbedded:
    case model::StoreKind::kEtcd:
      return opened<EtcdStore>(store_client_settings(settings, place.run_directory), settings, place);
    case model::StoreKind::kEtcd2:
      return opened<Etcd2Store>(store_client_settings(settings, ""), settings, place);
    case model::StoreKind::kConsul:
      return opened<ConsulStore>(consul_client_settings(settings), settings, place);
    case model::StoreKind::kZooKeeper:
      return opened<ZooKeeperStore>(zookeeper_client_settings(settings), settings, place);
    case model::StoreKind::kKubernetes:
      return opened<KubernetesStore>(
          kubernetes_client_settings(std::get<model::KubernetesSettings>(settings.store), settings.dynamic.timing.ttl),
          settings, place);
  }
  return std::unexpected(std::string("unknown kind of store"));
}

model::Result<std::unique_ptr<ports::Store>> open_records(asio::any_io_executor executor, const Settings& settings) {
  const auto silent = [](const std::string&) {};
  const auto ttl = settings.dynamic.timing.ttl;
  switch (settings.store_kind()) {
    case model::StoreKind::kEmbedded:
    case model::StoreKind::kEtcd2:
    case model::StoreKind::kEtcd: {
      const auto client = store_client_settings(settings, "");
      if (!client) return std::unexpected(client.error());
      if (client->api2)
        return std::make_unique<etcd2::Store>(executor, *client, settings.key_prefix(), ttl,
                                              std::make_shared<etcd2::Sessions>(), silent);
      return std::make_unique<etcd::Store>(executor, *client, settings.key_prefix(), ttl, silent);
    }
    case model::StoreKind::kConsul: {
      const auto client = consul_client_settings(settings);
      if (!client) return std::unexpected(client.error());
      return std::make_unique<consul::Store>(executor, *client, settings.key_prefix(), ttl,
                                             std::make_shared<consul::Sessions>(), silent);
    }
    case model::StoreKind::kZooKeeper: {
      const auto client = zookeeper_client_settings(settings);
      if (!client) return std::unexpected(client.error());
      return std::make_unique<zookeeper::Store>(executor, *client, zookeeper_prefix(settings), ttl,
                                                std::make_shared<zookeeper::Sessions>(), silent);
    }
    case model::StoreKind::kKubernetes: {
      auto by_service = std::get<model::KubernetesSettings>(settings.store);
      by_service.bypass_api_service = false;
      const auto client = kubernetes_client_settings(by_service, ttl);
      if (!client) return std::unexpected(client.error());
      return std::make_unique<kubernetes::Store>(executor, *client, place_of(settings), ttl,
                                                 std::make_shared<kubernetes::Node>(ttl), silent);
    }
  }
  return std::unexpected(std::string("unknown kind of store"));
}

}  // namespace matriarch::node
