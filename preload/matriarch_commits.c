// Withholds from clients, logical consumers and publishers whatever the synchronous standbys have not acknowledged. See
// README.md.
#include "buffer_list.h"
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xloginsert.h"
#include "catalog/pg_control.h"
#include "doubt.h"
#include "fmgr.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "pool_guard.h"
#include "replication/logicalworker.h"
#include "replication/origin.h"
#include "replication/slot.h"
#include "replication/syncrep.h"
#include "replication/walreceiver.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "tcop/pquery.h"
#include "tcop/utility.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/timeout.h"
#if PG_VERSION_NUM >= 160000
#include "utils/guc_hooks.h"
#endif

PG_MODULE_MAGIC;
void _PG_init(void);

// ---- cancels -------------------------------------------------------------------------------------------------------

// SyncRepWaitForLSN() gives up when QueryCancelPending is set, and its caller then reports success. A client's cancel
// and the timeouts all set that flag by SIGINT, so the signal is blocked for as long as the wait may last. SIGTERM
// still ends the wait, and the session with it: that reports nothing, and a fast stop needs it.

static bool cancels_are_blocked = false;
static sigset_t mask_before;

static void block_cancels(void) {
  sigset_t cancel;

  if (cancels_are_blocked) return;
  sigemptyset(&cancel);
  sigaddset(&cancel, SIGINT);
  sigprocmask(SIG_BLOCK, &cancel, &mask_before);
  cancels_are_blocked = true;
}

static void unblock_cancels(void) {
  cancels_are_blocked = false;
  sigprocmask(SIG_SETMASK, &mask_before, NULL);
}

// ---- commits -------------------------------------------------------------------------------------------------------

static ProcessUtility_hook_type next_process_utility;

static void before_commit_record(void) {
  if (!SyncRepRequested()) return;
  block_cancels();
  CHECK_FOR_INTERRUPTS();  // an earlier cancel rolls the transaction back
}

static void on_transaction_event(XactEvent event, void* arg) {
  const bool is_done = event == XACT_EVENT_COMMIT || event == XACT_EVENT_PREPARE;

  if (event == XACT_EVENT_PRE_PREPARE ||
      (event == XACT_EVENT_PRE_COMMIT && TransactionIdIsValid(GetTopTransactionIdIfAny()))) {
    before_commit_record();
  } else if (cancels_are_blocked && (is_done || event == XACT_EVENT_ABORT)) {
    unblock_cancels();
    // The cancel came too late, and its error would suggest that the commit had failed. A procedure that continues
    // after the commit is still cancelled.
    if (is_done && ActivePortal == NULL) QueryCancelPending = false;
  }
}

// COMMIT PREPARED and ROLLBACK PREPARED wait before any transaction event. The end of their own transaction unblocks
// cancels. Inside a transaction block, PostgreSQL refuses them.
static bool finishes_prepared_transaction(const Node* statement, ProcessUtilityContext context) {
  const TransactionStmt* command = IsA(statement, TransactionStmt) ? castNode(TransactionStmt, statement) : NULL;

  return command != NULL && context == PROCESS_UTILITY_TOPLEVEL && !IsTransactionBlock() &&
         (command->kind == TRANS_STMT_COMMIT_PREPARED || command->kind == TRANS_STMT_ROLLBACK_PREPARED);
}

static void on_utility(PlannedStmt* plan, const char* text,
#if PG_VERSION_NUM >= 140000
                       bool read_only_tree,
#endif
                       ProcessUtilityContext context, ParamListInfo parameters, QueryEnvironment* environment,
                       DestReceiver* receiver, QueryCompletion* completion) {
  guard_pooled_statement(plan->utilityStmt, receiver->mydest);
  if (finishes_prepared_transaction(plan->utilityStmt, context)) before_commit_record();
  next_process_utility(plan, text,
#if PG_VERSION_NUM >= 140000
                       read_only_tree,
#endif
                       context, parameters, environment, receiver, completion);
}

// ---- unmanaged WAL receivers ---------------------------------------------------------------------------------------

// synchronous_standby_names matches on application_name alone. So a WAL sender that has a member's name, but has not
// connected as a member, is renamed. That happens before SyncRepInitConfig() reads the name: when the stream begins,
// and at each reload.

static bool is_member = false;
static char* members = NULL;
static char name_of_stranger[NAMEDATALEN];  // its original name; empty until it streams

static bool is_among(const char* name, const char* list) {
  for (;;) {
    const size_t length = strcspn(list, ",");

    if (length == strlen(name) && pg_strncasecmp(list, name, length) == 0) return true;
    if (list[length] == '\0') return false;
    list += length + 1;
  }
}

static void name_stranger(const char* members_now, void* extra) {
  char name[NAMEDATALEN];

  if (name_of_stranger[0] == '\0') return;
  snprintf(name, sizeof name, "%s%s", is_among(name_of_stranger, members_now) ? "not a member: " : "",
           name_of_stranger);
  if (strcmp(name, application_name) != 0) SetConfigOption("application_name", name, PGC_USERSET, PGC_S_OVERRIDE);
}

static void before_stream(void) {
  if (is_member) return;
  if (name_of_stranger[0] == '\0') snprintf(name_of_stranger, sizeof name_of_stranger, "%s", application_name);
  name_stranger(members, NULL);
}

// ---- logical decoding ----------------------------------------------------------------------------------------------

static const PQcommMethods* next_methods;
static PQcommMethods methods;

// A standby does not know which standbys are synchronous.
static bool decodes_on_primary(void) {
  return MyReplicationSlot != NULL && SlotIsLogical(MyReplicationSlot) && !RecoveryInProgress();
}

static void set_synchronous_commit(int level) {
  synchronous_commit = level;
  assign_synchronous_commit(level, NULL);
}

// Waits as a commit does, until the standbys have all WAL that is flushed here, since decoding reads no other WAL.
// Returns the end of that WAL.
static XLogRecPtr wait_for_standbys(void) {
  static XLogRecPtr confirmed = InvalidXLogRecPtr;
#if PG_VERSION_NUM >= 150000
  const XLogRecPtr flushed = GetFlushRecPtr(NULL);
#else
  const XLogRecPtr flushed = GetFlushRecPtr();
#endif
  const int level = synchronous_commit;
  bool was_cancelled = false;

  // otherwise SetLatch() below would make an idle sender send keep-alives forever
  if (flushed <= confirmed) return confirmed;
  block_cancels();
  was_cancelled = QueryCancelPending;
  QueryCancelPending = false;
  set_synchronous_commit(SYNCHRONOUS_COMMIT_REMOTE_FLUSH);  // the consumer's own level is for its own commits
  HOLD_INTERRUPTS();
  SyncRepWaitForLSN(flushed, false);
  RESUME_INTERRUPTS();
  set_synchronous_commit(level);
  QueryCancelPending = was_cancelled;
  unblock_cancels();
  if (ProcDiePending)
    ereport(FATAL, (errcode(ERRCODE_ADMIN_SHUTDOWN),
                    errmsg("terminating logical replication while waiting for synchronous replication")));
  SetLatch(MyLatch);  // the wait may have used up a wake-up that was meant for our caller
  confirmed = flushed;
  return confirmed;
}

static void end_this_sender(void) {
  kill(MyProcPid, SIGTERM);
}

// A waiting sender notices neither a shutdown nor that its consumer has disconnected, and would keep the slot.
static XLogRecPtr wait_within_sender_timeout(void) {
  static TimeoutId timeout = MAX_TIMEOUTS;
  XLogRecPtr confirmed = InvalidXLogRecPtr;

  if (timeout == MAX_TIMEOUTS) timeout = RegisterTimeout(USER_TIMEOUT, end_this_sender);
  if (wal_sender_timeout > 0) enable_timeout_after(timeout, wal_sender_timeout);
  confirmed = wait_for_standbys();
  disable_timeout(timeout, false);
  return confirmed;
}

// A WAL sender sends changes and keep-alives through this function. Both result from the record that begins at sentPtr,
// or from earlier ones, and a consumer resumes from the position in either message.
static void put_when_confirmed(char type, const char* message, size_t length) {
  static XLogRecPtr whole_records_end = InvalidXLogRecPtr;  // on the standbys

  // A consumer that is named as a synchronous standby would wait for itself.
  if (am_walsender && decodes_on_primary() && MyWalSnd->sentPtr >= whole_records_end &&
      MyWalSnd->sync_standby_priority == 0) {
    const XLogRecPtr confirmed = wait_within_sender_timeout();

    // A flush ends at a record boundary or at a page boundary. In the second case, only a record that has been decoded
    // is known to be complete.
    if (confirmed % XLOG_BLCKSZ != 0)
      whole_records_end = confirmed;
    else if (type == 'd' && message[0] == 'w')  // CopyDone has no body
      whole_records_end = Min(MyWalSnd->sentPtr + 1, confirmed);
  }
  next_methods->putmessage_noblock(type, message, length);
}

static int put_answer(char type, const char* message, size_t length) {
  if (type == 'W' && am_walsender) before_stream();
  // The row that answers CREATE_REPLICATION_SLOT. Its snapshot is built from WAL, and so shows commits that still wait.
  if (type == 'D' && am_walsender && decodes_on_primary()) (void)wait_within_sender_timeout();
  return next_methods->putmessage(type, message, length);
}

// A WAL sender can also run SQL, and is not streaming then.
static bool streams(void) {
  return am_walsender && MyWalSnd->state != WALSNDSTATE_STARTUP;
}

// pg_logical_slot_get_changes() and similar functions have no hook. But they reset all caches after they have fixed how
// far they will read, and before they read or consume anything (logicalfuncs.c).
static void on_cache_reset(Datum arg, Oid relation) {
  static char filler;

  if (relation != InvalidOid || !decodes_on_primary() || streams()) return;
  if (wait_for_standbys() % XLOG_BLCKSZ != 0) return;
  // The flush ended at a page boundary, and decoding will read the rest of the record there. Write a record after that
  // one, and wait for it.
  XLogBeginInsert();
  XLogRegisterData(&filler, sizeof filler);
  XLogFlush(XLogInsert(RM_XLOG_ID, XLOG_NOOP));
  (void)wait_for_standbys();
}

// ---- subscriptions -------------------------------------------------------------------------------------------------

static walrcv_send_fn next_send;

// A publisher never resends what its subscriber has reported as flushed. One wait covers all that was applied by then.
static void confirm_when_standbys_have_it(WalReceiverConn* publisher, const char* message, int length) {
  static bool is_first = true;

#if PG_VERSION_NUM < 140000
  if (replorigin_session_origin == InvalidRepOriginId) is_first = false;  // a table synchronization worker
#endif
  // This worker assumes that whatever its predecessor applied has been flushed, so flush it.
  if (is_first) (void)replorigin_session_get_progress(true);
  is_first = false;
  (void)wait_for_standbys();
  next_send(publisher, message, length);
}

// A worker loads libpqwalreceiver, and then begins a transaction before it connects to its publisher.
static void hold_back_confirmations(XactEvent event, void* arg) {
  if (next_send != NULL || WalReceiverFunctions == NULL || !IsLogicalWorker()) return;
  next_send = WalReceiverFunctions->walrcv_send;
  WalReceiverFunctions->walrcv_send = confirm_when_standbys_have_it;
}

// ---- loading -------------------------------------------------------------------------------------------------------

void _PG_init(void) {
  static bool is_loaded = true, protects_subscriptions = true;
  const char* site_libraries = getenv("MATRIARCH_SITE_LIBRARIES");

  if (!process_shared_preload_libraries_in_progress)
    ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
                    errmsg("matriarch_commits must be loaded via \"shared_preload_libraries\"")));
  if (strcmp(GetConfigOption("debug_assertions", false, false), "on") == 0)
    ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
                    errmsg("matriarch_commits cannot be used with an assertion-enabled server, where two processes may "
                           "not wait for the same WAL position")));
  DefineCustomBoolVariable("matriarch.commits_protected", "Shows that matriarch_commits is loaded.", NULL, &is_loaded,
                           true, PGC_INTERNAL, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
  DefineCustomBoolVariable("matriarch.subscriptions_protected", "Shows that matriarch_commits protects subscriptions.",
                           NULL, &protects_subscriptions, true, PGC_INTERNAL, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
  DefineCustomBoolVariable("matriarch.member", "Set by cluster members on their replication connections.", NULL,
                           &is_member, false, PGC_BACKEND, GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, NULL);
  DefineCustomStringVariable("matriarch.members",
                             "Lists the application names that only cluster members may use for replication.", NULL,
                             &members, "", PGC_SIGHUP, GUC_NOT_IN_SAMPLE, NULL, name_stranger, NULL);
  define_pool_guard();
  define_buffer_list();
  refuse_logins_in_doubt();
  // The agent adds this module on the command line, and it is removed from the list again here. Otherwise the setting
  // would differ from the configuration files at each reload, and would be copied.
  if (site_libraries != NULL) SetConfigOption("shared_preload_libraries", site_libraries, PGC_POSTMASTER, PGC_S_ARGV);

  RegisterXactCallback(on_transaction_event, NULL);
  RegisterXactCallback(hold_back_confirmations, NULL);
  next_process_utility = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
  ProcessUtility_hook = on_utility;
  CacheRegisterRelcacheCallback(on_cache_reset, (Datum)0);
  next_methods = PqCommMethods;
  methods = *next_methods;
  methods.putmessage = put_answer;
  methods.putmessage_noblock = put_when_confirmed;
  PqCommMethods = &methods;

  if (getenv("MATRIARCH_TRIAL_LOAD") != NULL) proc_exit(0);
}
