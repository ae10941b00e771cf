#include "operations/driver/services.hpp"

namespace matriarch::operations {

DriverServices::InStore<View> ServicesWithStore::read() {
  auto view = co_await store().read(kForStore);
  if (view && (*view)->is_closed())
    co_return std::unexpected(
        ports::StoreError{ports::StoreFailure::kConflict, "the cluster is moving to another store"});
  co_return view;
}

DriverServices::InStore<void> ServicesWithStore::write_ledger(model::Ledger::Kind kind, model::Ledger ledger) {
  const auto written = co_await store().write_ledger(kind, std::move(ledger), kForStore);
  co_return written.transform([](model::Revision) {});
}

DriverServices::InStore<void> ServicesWithStore::write_config(View over, json::object document) {
  const model::Revision revision = over->config.value_or(model::ConfigKey()).revision;
  const auto written = co_await store().write_config(std::move(document), revision, kForStore);
  co_return written.transform([](model::Revision) {});
}

DriverServices::InStore<void> ServicesWithStore::replace_initialize(View over, std::string text) {
  const auto written = co_await store().replace_initialize(std::move(text), over->initialize_revision, kForStore);
  co_return written.transform([](model::Revision) {});
}

}  // namespace matriarch::operations
