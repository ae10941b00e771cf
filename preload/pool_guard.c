// In a transaction pool, refuses session state that would outlive its transaction. The pool resets the session after
// each transaction, so a client would silently continue without its role, search path or lock. See README.md.
#include "postgres.h"

#include "pool_guard.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <sys/socket.h>

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "commands/tablecmds.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/memutils.h"
#include "utils/timeout.h"

// The settings that the pool itself restores for each client, separated by commas. NULL: this session is not in a
// transaction pool. This is a copy of matriarch.transaction_pool, because the pool's reset would empty that setting.
static const char* kept_by_pool = NULL;
static bool may_have_set = false;  // in this transaction
static bool is_resetting = false, is_copying = false;
static bool has_begun = false;  // the client has opened a transaction block
static bool is_held = false;    // from a failed COPY until the next reset
enum { kBetweenLooksMs = 5000 };
static TimeoutId next_look = MAX_TIMEOUTS;
// bytes, at the last transaction end and the last end_if_held()
static uint64 received_at_end = 0, received_at_look = 0;
static object_access_hook_type next_object_access;

static void refuse(const char* what, const char* instead) {
  ereport(ERROR,
          (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
           errmsg("%s would not outlast this transaction in a transaction pool: use the session pool", what),
           errhint("%sRun \"matriarch dsn --via pgbouncer --pool session\" to get the address of the session pool.",
                   instead)));
}

// ---- settings ------------------------------------------------------------------------------------------------------

static bool is_listed(const char* name, const char* list) {
  for (;;) {
    const size_t length = strcspn(list, ", ");

    if (length == strlen(name) && pg_strncasecmp(list, name, length) == 0) return true;
    if (list[length] == '\0') return false;
    list += length + 1;
  }
}

// The first three end with their transaction. Losing the last changes a client's notices, but not its results.
static bool is_harmless(const char* name) {
  return is_listed(name, "transaction_isolation,transaction_read_only,transaction_deferrable,client_min_messages");
}

static bool is_same_text(const char* one, const char* other) {
  return strcmp(one != NULL ? one : "", other != NULL ? other : "") == 0;
}

// The part of a setting that depends on its type. It is found by the name and type of a member, so that
// this fails to compile when PostgreSQL lays these structs out differently (guc_tables.h).
#if PG_VERSION_NUM >= 190000
#define TYPED_PART(setting, type) (&(setting)->type)
#else
#define TYPED_PART(setting, type)                                                  \
  _Generic(((struct config##type*)NULL)->gen,                                      \
      struct config_generic: (const struct config##type*)((const char*)(setting) - \
                                                          offsetof(struct config##type, gen)))
#endif

// `masked`: the value that SET assigned before a SET LOCAL. If it is NULL, the current value is compared.
static bool is_as_after_reset(const struct config_generic* setting, const union config_var_val* masked) {
#define VALUE_AS(type) (masked != NULL ? masked->type##val : *TYPED_PART(setting, _##type)->variable)
#define RESET_AS(type) (TYPED_PART(setting, _##type)->reset_val)
  switch (setting->vartype) {
    case PGC_BOOL:
      return VALUE_AS(bool) == RESET_AS(bool);
    case PGC_INT:
      // Drivers ask for 2 or 3, and all values above 0 select the shortest exact form.
      if (strcmp(setting->name, "extra_float_digits") == 0 && RESET_AS(int) > 0) return VALUE_AS(int) > 0;
      return VALUE_AS(int) == RESET_AS(int);
    case PGC_REAL:
      return VALUE_AS(real) == RESET_AS(real);
    case PGC_STRING:
      return is_same_text(VALUE_AS(string), RESET_AS(string));
    case PGC_ENUM:
      return VALUE_AS(enum) == RESET_AS(enum);
  }
  return false;
}

// The stack says what this transaction has done to a setting, and what its commit leaves (guc.c, AtEOXact_GUC).
static bool outlives_commit(const struct config_generic* setting) {
  const GucStack* change = setting->stack;

  if (change == NULL || (change->state != GUC_SET && change->state != GUC_SET_LOCAL)) return false;
  // The pool learns only of the settings that the server reports.
  if (is_harmless(setting->name) || ((setting->flags & GUC_REPORT) != 0 && is_listed(setting->name, kept_by_pool)))
    return false;
  return !is_as_after_reset(setting, change->state == GUC_SET_LOCAL ? &change->masked.val : NULL);
}

static void refuse_lasting_settings(void) {
#if PG_VERSION_NUM >= 160000
  int count = 0;
  struct config_generic** settings = get_guc_variables(&count);
#else
  const int count = GetNumConfigOptions();
  struct config_generic** settings = get_guc_variables();
#endif

  for (int i = 0; i < count; ++i) {
    if (outlives_commit(settings[i]))
      refuse(psprintf("the setting \"%s\"", settings[i]->name), "Use SET LOCAL or ALTER ROLE ... SET instead. ");
  }
}

// ---- temporary objects ---------------------------------------------------------------------------------------------

static void refuse_temporary_objects(void) {
  Oid schema = InvalidOid, toast_schema = InvalidOid;
  ScanKeyData keys[2];
  Relation dependencies = NULL;
  SysScanDesc scan = NULL;
  bool has_any = false;

  GetTempNamespaceState(&schema, &toast_schema);
  if (!OidIsValid(schema)) return;
  PreCommit_on_commit_actions();  // the commit would drop these next
  CommandCounterIncrement();
  ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
              ObjectIdGetDatum(NamespaceRelationId));
  ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(schema));
  dependencies = table_open(DependRelationId, AccessShareLock);
  scan = systable_beginscan(dependencies, DependReferenceIndexId, true, NULL, 2, keys);
  has_any = HeapTupleIsValid(systable_getnext(scan));
  systable_endscan(scan);
  table_close(dependencies, AccessShareLock);
  if (has_any) refuse("a temporary table or other temporary object", "Use ON COMMIT DROP instead. ");
}

// ---- hooks ---------------------------------------------------------------------------------------------------------

// 0: unknown, as for a Unix socket.
static uint64 bytes_received(void) {
  uint64 info[17] = {0};  // the kernel's tcp_info up to tcpi_bytes_received, which the C library's struct may lack
  socklen_t size = sizeof info;

  if (MyProcPort == NULL || getsockopt(MyProcPort->sock, IPPROTO_TCP, TCP_INFO, info, &size) != 0) return 0;
  return info[16];
}

// After a failed COPY, PgBouncer leaves a server connection assigned to the client until the client disconnects, which
// exhausts the pool. That is either the connection of the COPY, or the next one, which receives the rest of the data
// and does not reply. idle_session_timeout does not help, because that data stops its timer.
static void end_if_held(void) {
  const uint64 received = bytes_received();
  const bool stays_held = (is_held || received != received_at_end) && received == received_at_look;

  if (stays_held && !IsTransactionOrTransactionBlock()) kill(MyProcPid, SIGTERM);
  received_at_look = received;
  enable_timeout_after(next_look, kBetweenLooksMs);
}

static void watch_held_connection(void) {
  received_at_end = bytes_received();
  received_at_look = PG_UINT64_MAX;
  if (next_look == MAX_TIMEOUTS) next_look = RegisterTimeout(USER_TIMEOUT, end_if_held);
  if (!get_timeout_active(next_look)) enable_timeout_after(next_look, kBetweenLooksMs);  // an error ends all timers
}

// The state at the commit is checked, not the statements before it. So any change that a transaction undoes is allowed.
static void on_pooled_transaction(XactEvent event, void* arg) {
  if (event == XACT_EVENT_PRE_COMMIT || event == XACT_EVENT_PRE_PREPARE) {
    if (may_have_set) refuse_lasting_settings();
    if ((MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0 && event == XACT_EVENT_PRE_COMMIT)
      refuse_temporary_objects();
  }
  may_have_set = false;
  if (is_resetting && event == XACT_EVENT_COMMIT) ExitOnAnyError = is_resetting = false;
  if (event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT) return;
  is_held = is_held || (is_copying && event == XACT_EVENT_ABORT);
  is_copying = false;
  watch_held_connection();
}

// Function OIDs, because the names of these constants differ between versions (pg_proc.dat).
enum { kSetSeed = 1599, kSetConfig = 2078, kFirstLockByOneKey = 2880, kFirstLockByTwoKeys = 2886, kKindsOfLock = 4 };

static void on_object_access(ObjectAccessType access, Oid catalog, Oid object, int part, void* arg) {
  if (next_object_access != NULL) next_object_access(access, catalog, object, part, arg);
  if (access != OAT_FUNCTION_EXECUTE) return;
  if (object == kSetConfig || object >= FirstNormalObjectId) may_have_set = true;  // extensions change settings too
  if (object == kSetSeed) refuse("the seed of random()", "");  // no reset clears it for the next client
  // Not even a rollback would release a session-level lock.
  if (object - kFirstLockByOneKey < kKindsOfLock || object - kFirstLockByTwoKeys < kKindsOfLock)
    refuse("a session-level advisory lock", "Use pg_advisory_xact_lock() instead. ");
}

// Before 1.21, PgBouncer can take a connection away in the middle of a pipeline, with the BEGIN and what has followed.
// Pipelines use the extended protocol, where a COMMIT has no destination (pquery.c, PortalRunMulti).
// IsTransactionBlock() does not tell: from PostgreSQL 18 on, a pipeline runs in an implicit block.
static void refuse_commit_without_begin(const TransactionStmt* command, CommandDest destination) {
  const TransactionStmtKind kind = command->kind;

  if (kind == TRANS_STMT_COMMIT && destination == DestNone && !has_begun)
    ereport(ERROR, (errcode(ERRCODE_NO_ACTIVE_SQL_TRANSACTION),
                    errmsg("there is no transaction to commit: the transaction pool may have lost its BEGIN")));
  if (kind == TRANS_STMT_BEGIN || kind == TRANS_STMT_START) has_begun = true;
  if (kind == TRANS_STMT_COMMIT || kind == TRANS_STMT_ROLLBACK || kind == TRANS_STMT_PREPARE)
    has_begun = has_begun && command->chain;
}

// Each of these works around a fault of PgBouncer.
static void watch_over_pool(const Node* statement, CommandDest destination) {
  // PgBouncer ignores a failed reset, and would give the session to the next client.
  if (IsA(statement, DiscardStmt) && castNode(DiscardStmt, statement)->target == DISCARD_ALL)
    ExitOnAnyError = is_resetting = true;
  if (IsA(statement, TransactionStmt)) refuse_commit_without_begin(castNode(TransactionStmt, statement), destination);
  if (IsA(statement, CopyStmt) && castNode(CopyStmt, statement)->is_from) is_copying = true;
  if (is_resetting) is_held = has_begun = false;
}

void guard_pooled_statement(const Node* statement, CommandDest destination) {
  if (kept_by_pool == NULL) return;
  watch_over_pool(statement, destination);
  if (IsA(statement, VariableSetStmt) && !castNode(VariableSetStmt, statement)->is_local) may_have_set = true;
  if (IsA(statement, ListenStmt)) refuse("LISTEN", "");
  if (IsA(statement, LoadStmt)) refuse("LOAD", "");
  if (IsA(statement, PrepareStmt)) refuse("a statement created by PREPARE", "");
  if (IsA(statement, DeclareCursorStmt) && (castNode(DeclareCursorStmt, statement)->options & CURSOR_OPT_HOLD) != 0)
    refuse("a cursor WITH HOLD", "Use a cursor inside a transaction instead. ");
}

static void enter_pool(const char* kept, void* extra) {
  if (kept_by_pool != NULL || kept == NULL || kept[0] == '\0' || !IsUnderPostmaster) return;
  kept_by_pool = MemoryContextStrdup(TopMemoryContext, kept);
  next_object_access = object_access_hook;
  object_access_hook = on_object_access;
  RegisterXactCallback(on_pooled_transaction, NULL);  // the last one registered runs first, so no commit wait has begun
}

void define_pool_guard(void) {
  static bool has_guard = true;
  static char* kept = NULL;

  DefineCustomBoolVariable("matriarch.pools_guarded", "Shows that matriarch_commits guards transaction pools.", NULL,
                           &has_guard, true, PGC_INTERNAL, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
  DefineCustomStringVariable("matriarch.transaction_pool",
                             "Set by a transaction pool to the list of settings that it restores for each client.",
                             NULL, &kept, "", PGC_USERSET, GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, enter_pool,
                             NULL);
}
