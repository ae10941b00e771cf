// A primary refuses new application sessions while they could read rows that a failover would lose.
#include "postgres.h"

#include <time.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "doubt.h"
#include "libpq/auth.h"
#include "miscadmin.h"
#include "replication/syncrep.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "utils/acl.h"
#if PG_VERSION_NUM >= 150000
#include "access/xlogrecovery.h"
#else
#define GetWALInsertionTimeLine() ThisTimeLineID
#endif

static ClientAuthentication_hook_type next_authentication;
static char note_of_agent[MAXPGPATH];

// A driver with a multi-host connection string would find a replaced primary writable, read stale rows there, and block
// in its first commit. The agent's file contains "null", or the end of the lease in milliseconds of CLOCK_BOOTTIME, so
// the file of a dead agent expires.
static bool may_be_replaced(void) {
  FILE* const note = fopen(note_of_agent, "re");
  char text[24] = "";
  struct timespec now;

  if (note == NULL) return false;
  if (fgets(text, sizeof text, note) == NULL) text[0] = '\0';
  fclose(note);
  clock_gettime(CLOCK_BOOTTIME, &now);
  return strtoll(text, NULL, 10) > (long long)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

// Only shared memory hides a commit that waits for a standby, so crash recovery makes that commit visible. A failover
// would lose it until the synchronous standbys have the recovered WAL. The case of a promotion is left to the agent.
static bool shows_unreplicated_commits(void) {
  enum { kLongestWaitSeconds = 15 };  // in strict mode, synchronous_standby_names stays set without any standby
  TimeLineID recovered_timeline = 0;
  const XLogRecPtr recovered = GetXLogReplayRecPtr(&recovered_timeline);
  XLogRecPtr switched = InvalidXLogRecPtr;
  pg_time_t switched_at = 0;

  if (!SyncRepRequested() || SyncRepStandbyNames[0] == '\0' || recovered_timeline != GetWALInsertionTimeLine() ||
      WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH] >= recovered)
    return false;
  switched_at = GetLastSegSwitchData(&switched);  // the end of recovery, until the next WAL segment begins
  return switched / wal_segment_size == recovered / wal_segment_size && time(NULL) < switched_at + kLongestWaitSeconds;
}

static bool is_superuser(const Port* port) {
  return superuser_arg(get_role_oid(port->user_name, true));
}

// Standbys are admitted, because their return ends the doubt. So are superusers, which the agent and operators are.
// After this SQLSTATE, libpq from version 14 on tries its next host.
static void after_authentication(Port* port, int status) {
  if (next_authentication != NULL) next_authentication(port, status);
  if (status != STATUS_OK || (am_walsender && !am_db_walsender) || RecoveryInProgress()) return;
  if (may_be_replaced() && !is_superuser(port))
    ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
                    errmsg("this server is cut off from its cluster, and another may be the primary now"),
                    errhint("Connect to another member, or try again in a few seconds.")));
  if (shows_unreplicated_commits() && !is_superuser(port))
    ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
                    errmsg("this server has recovered from a crash, and is waiting for its synchronous standby"),
                    errhint("Try again in a few seconds.")));
}

void refuse_logins_in_doubt(void) {
  const char* const mark = getenv("MATRIARCH_GUARDED");  // ROLE:RUN_DIRECTORY, from the guardian
  const char* const colon = mark != NULL ? strchr(mark, ':') : NULL;

  if (colon == NULL) return;
  snprintf(note_of_agent, sizeof note_of_agent, "%s/doubt.json", colon + 1);
  next_authentication = ClientAuthentication_hook;
  ClientAuthentication_hook = after_authentication;
}
