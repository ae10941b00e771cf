#include "store/zookeeper/sasl.hpp"

#include <dlfcn.h>
#include <fmt/format.h>
#include <sasl/sasl.h>

#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <mutex>
#include <vector>

#include "model/names.hpp"
#include "store/zookeeper/connection.hpp"

namespace matriarch::store::zookeeper {
namespace {

// Cyrus SASL, loaded when a login needs it: its file has another name on Red Hat's systems than on Debian's.
struct SaslLibrary {
  decltype(&sasl_set_mutex) set_mutex;
  decltype(&sasl_client_init) client_init;
  decltype(&sasl_client_new) client_new;
  decltype(&sasl_client_start) client_start;
  decltype(&sasl_client_step) client_step;
  decltype(&sasl_setprop) setprop;
  decltype(&sasl_dispose) dispose;
  decltype(&sasl_errstring) errstring;
  decltype(&sasl_errdetail) errdetail;
};

model::Result<SaslLibrary> load_sasl_library() {
  void* file = ::dlopen("libsasl2.so.3", RTLD_NOW);
  if (file == nullptr) file = ::dlopen("libsasl2.so.2", RTLD_NOW);
  const auto find = [file]<typename Function>(Function*& function, const char* name) {
    function = reinterpret_cast<Function*>(::dlsym(file, name));
    return function != nullptr;
  };
  SaslLibrary library{};
  if (file != nullptr && find(library.set_mutex, "sasl_set_mutex") && find(library.client_init, "sasl_client_init") &&
      find(library.client_new, "sasl_client_new") && find(library.client_start, "sasl_client_start") &&
      find(library.client_step, "sasl_client_step") && find(library.setprop, "sasl_setprop") &&
      find(library.dispose, "sasl_dispose") && find(library.errstring, "sasl_errstring") &&
      find(library.errdetail, "sasl_errdetail"))
    return library;
  return std::unexpected(std::string(::dlerror()));
}

// Gives the same answer at every call. The error is the loader's.
const model::Result<SaslLibrary>& sasl_library() {
  static const auto library = load_sasl_library();
  return library;
}

struct DisposeSasl {
  void operator()(sasl_conn_t* context) const { sasl_library()->dispose(&context); }
};
using SaslContext = std::unique_ptr<sasl_conn_t, DisposeSasl>;

int start_sasl_library() {
  sasl_library()->set_mutex([]() -> void* { return new std::mutex; },
                            [](void* mutex) {
                              static_cast<std::mutex*>(mutex)->lock();
                              return SASL_OK;
                            },
                            [](void* mutex) {
                              static_cast<std::mutex*>(mutex)->unlock();
                              return SASL_OK;
                            },
                            [](void* mutex) { delete static_cast<std::mutex*>(mutex); });
  return sasl_library()->client_init(nullptr);
}

// The library would write each step to syslog, which may block. Its errors are in sasl_errdetail() too.
int keep_out_of_syslog(void*, int, const char*) {
  return SASL_OK;
}

std::unexpected<StoreError> sasl_failure(StoreFailure failure, std::string_view why) {
  return failed(failure, fmt::format("logging in with SASL: {}", why));
}

}  // namespace

// Each login uses up a context, and the library looks this host's name up whenever it makes one. A renewal of the lease
// must not wait for that: they are made ahead, on a thread of their own.
class SaslLogin::Contexts {
 public:
  static constexpr std::size_t kSessionsOfANode = 2, kAhead = 8;

  Contexts(std::string user, std::string password) : user_(std::move(user)), password_(std::move(password)) {}

  // Returns the library's code.
  int fill_to(std::size_t wanted) {
    while (size() < wanted) {
      sasl_conn_t* made = nullptr;
      // Every ZooKeeper server uses these two names.
      int code = sasl_library()->client_new("zookeeper", "zk-sasl-md5", nullptr, nullptr, callbacks_.data(), 0, &made);
      SaslContext context(made);
      const sasl_security_properties_t login_only{};  // ZooKeeper knows no security layer
      if (code == SASL_OK) code = sasl_library()->setprop(made, SASL_SEC_PROPS, &login_only);
      if (code == SASL_OK) code = sasl_library()->client_start(made, "DIGEST-MD5", nullptr, nullptr, nullptr, nullptr);
      if (code < SASL_OK) return code;
      const std::lock_guard guard(mutex_);
      ready_.push_back(std::move(context));
    }
    return SASL_OK;
  }

  // Null while there is none.
  SaslContext take() {
    const std::lock_guard guard(mutex_);
    if (!std::exchange(is_filling_, true)) boost::asio::post(maker_, [this] { refill(); });
    if (ready_.empty()) return nullptr;
    SaslContext context = std::move(ready_.back());
    ready_.pop_back();
    return context;
  }

  // Replaces the server's token by the answer to it. Returns the library's code.
  int step(sasl_conn_t* context, std::string& token) const {
    sasl_interact_t* questions = nullptr;
    const char* out = nullptr;
    unsigned length = 0;
    const auto advance = [&] {
      return sasl_library()->client_step(context, token.c_str(), static_cast<unsigned>(token.size()), &questions, &out,
                                         &length);
    };
    int code = advance();
    if (code == SASL_INTERACT) {
      for (auto* question = questions; question->id != SASL_CB_LIST_END; ++question) {
        const std::string_view answer = answer_to(question->id);
        question->result = answer.data();
        question->len = static_cast<unsigned>(answer.size());
      }
      code = advance();
    }
    token = code == SASL_CONTINUE ? std::string(out, length) : std::string();
    return code;
  }

 private:
  std::string_view answer_to(unsigned long question) const {
    if (question == SASL_CB_AUTHNAME) return user_;
    if (question == SASL_CB_PASS) return password_;
    return "";
  }

  std::size_t size() {
    const std::lock_guard guard(mutex_);
    return ready_.size();
  }

  void refill() {
    fill_to(kAhead);  // after a failure the next login finds no context, reports that, and retries
    const std::lock_guard guard(mutex_);
    is_filling_ = false;
  }

  const std::string user_, password_;
  // Those without a function are asked in step(). The library has one type for all functions.
  const std::array<sasl_callback_t, 5> callbacks_{{
      {SASL_CB_LOG, reinterpret_cast<int (*)()>(reinterpret_cast<void (*)()>(keep_out_of_syslog)), nullptr},
      {SASL_CB_USER, nullptr, nullptr},
      {SASL_CB_AUTHNAME, nullptr, nullptr},
      {SASL_CB_PASS, nullptr, nullptr},
      {SASL_CB_LIST_END, nullptr, nullptr},
  }};
  std::mutex mutex_;
  std::vector<SaslContext> ready_;
  bool is_filling_ = false;
  boost::asio::thread_pool maker_{1};  // last, so that it ends first
};

SaslLogin::SaslLogin(const std::string& user, const std::string& password)
    : contexts_(std::make_unique<Contexts>(user, password)) {}
SaslLogin::~SaslLogin() = default;

model::Result<std::shared_ptr<SaslLogin>> SaslLogin::make(const std::string& credential) {
  const auto colon = credential.find(':');
  if (colon == 0 || colon == std::string::npos) return std::unexpected(std::string("expected USER:PASSWORD"));
  if (!sasl_library()) return std::unexpected("Cyrus SASL is not installed: " + sasl_library().error());
  static const int started = start_sasl_library();
  auto login = std::make_shared<SaslLogin>(credential.substr(0, colon), credential.substr(colon + 1));
  const int code = started == SASL_OK ? login->contexts_->fill_to(Contexts::kSessionsOfANode) : started;
  if (code == SASL_OK) return login;
  return std::unexpected(fmt::format(
      "Cyrus SASL does not support DIGEST-MD5 ({}): install libsasl2-modules on Debian, or cyrus-sasl-md5 on RHEL",
      sasl_library()->errstring(code, nullptr, nullptr)));
}

// Two round trips: for the challenge, and for the server's proof that it knows the password too.
AsyncResult<void> SaslLogin::log_in(std::shared_ptr<Connection> connection) {
  using enum ports::StoreFailure;
  const SaslContext context = contexts_->take();
  if (!context)
    co_return sasl_failure(kUnreachable, "the SASL library is not ready: check that this host's own name resolves");
  std::string token;
  for (bool is_first = true;; is_first = false) {
    Request request = sasl_step(token);
    const auto answer = co_await connection->exchange(std::move(request));
    if (!answer) co_return sasl_failure(kUnreachable, "ZooKeeper has closed the connection");
    if (answer->code != Code::kDone) co_return std::unexpected(error_of(answer->code, "logging in with SASL"));
    token = sasl_token_in(answer->record).value_or("");
    if (token.empty() && is_first)
      co_return sasl_failure(kRejected,
                             "ZooKeeper does not offer DIGEST-MD5: check the Server section of its JAAS file");
    if (token.empty()) co_return std::unexpected(error_of(Code::kAuthFailed, "logging in with SASL"));
    const int code = contexts_->step(context.get(), token);
    if (code == SASL_OK) co_return StoreResult<void>();
    if (code != SASL_CONTINUE) co_return sasl_failure(kRejected, sasl_library()->errdetail(context.get()));
  }
}

}  // namespace matriarch::store::zookeeper
