// A primary that may have been replaced takes no new sessions. A driver that knows all hosts would find it writable,
// read old rows there, and wait in its first commit.
#include "postgres.h"

#include <time.h>

#include "access/xlog.h"
#include "doubt.h"
#include "libpq/auth.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "utils/acl.h"

static ClientAuthentication_hook_type next_authentication;
static char note_of_agent[MAXPGPATH];

// The note is "null", or the end of the lease in milliseconds of CLOCK_BOOTTIME: so that of a dead agent runs out.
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

// Standbys that come back end the doubt, and the agent and operators are superusers. After this SQLSTATE, libpq from
// version 14 on tries its next host.
static void after_authentication(Port* port, int status) {
  if (next_authentication != NULL) next_authentication(port, status);
  if (status != STATUS_OK || (am_walsender && !am_db_walsender) || RecoveryInProgress() || !may_be_replaced()) return;
  if (superuser_arg(get_role_oid(port->user_name, true))) return;
  ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
                  errmsg("this server is cut off from its cluster, and another may be the primary now"),
                  errhint("Connect to another member, or try again in a few seconds.")));
}

void refuse_logins_in_doubt(void) {
  const char* const mark = getenv("MATRIARCH_GUARDED");  // ROLE:RUN_DIRECTORY, from the guardian
  const char* const colon = mark != NULL ? strchr(mark, ':') : NULL;

  if (colon == NULL) return;
  snprintf(note_of_agent, sizeof note_of_agent, "%s/doubt.json", colon + 1);
  next_authentication = ClientAuthentication_hook;
  ClientAuthentication_hook = after_authentication;
}
