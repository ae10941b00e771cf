// matriarch.buffer_list: the blocks in shared_buffers, in the form of src/postgres/formats/working_set.hpp. It is a
// read-only setting because a function would have to be created in the user's database.
#include "postgres.h"

#include "buffer_list.h"
#include "common/relpath.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "storage/buf_internals.h"
#include "utils/guc.h"

#if PG_VERSION_NUM >= 180000
#define PATH_OF(tag) pstrdup(relpathperm(BufTagGetRelFileLocator(tag), BufTagGetForkNum(tag)).str)
#elif PG_VERSION_NUM >= 160000
#define PATH_OF(tag) relpathperm(BufTagGetRelFileLocator(tag), BufTagGetForkNum(tag))
#else
#define PATH_OF(tag) relpathperm((tag)->rnode, (tag)->forkNum)
#define BufTagGetForkNum(tag) ((tag)->forkNum)
#endif

_Static_assert(offsetof(BufferTag, blockNum) + sizeof(BlockNumber) == sizeof(BufferTag), "the block ends the tag");

static int compare_forks(const BufferTag* one, const BufferTag* other) {
  return memcmp(one, other, offsetof(BufferTag, blockNum));
}

static int compare_tags(const void* left, const void* right) {
  const BufferTag *one = left, *other = right;
  const int order = compare_forks(one, other);

  CHECK_FOR_INTERRUPTS();  // sorting takes seconds with large shared_buffers, and a shutdown must not wait for it
  return order != 0 ? order : (one->blockNum > other->blockNum) - (one->blockNum < other->blockNum);
}

// No buffer is locked. A tag that changes meanwhile may name a block that does not exist, which a standby skips. Only
// the fork number must be valid, because it is an index into the fork names.
static size_t collect_tags(BufferTag* tags) {
  size_t count = 0;

  for (int i = 0; i < NBuffers; ++i) {
    tags[count] = GetBufferDescriptor(i)->tag;
    pg_compiler_barrier();
    const ForkNumber fork = BufTagGetForkNum(&tags[count]);
    if (tags[count].blockNum != InvalidBlockNumber && fork >= MAIN_FORKNUM && fork < INIT_FORKNUM) ++count;
  }
  return count;
}

// Appends the line for the file that `tag` is in. Returns the first tag of the next file.
static const BufferTag* append_file(StringInfo text, const BufferTag* tag, const BufferTag* end) {
  const BufferTag* const first = tag;
  const BlockNumber segment = tag->blockNum / RELSEG_SIZE;
  char* const path = PATH_OF(tag);
  BlockNumber start = tag->blockNum, listed = segment * RELSEG_SIZE;

  appendStringInfoString(text, path);
  pfree(path);
  if (segment > 0) appendStringInfo(text, ".%u", segment);
  for (bool is_last = false; !is_last; ++tag) {
    is_last = tag + 1 == end || compare_forks(first, tag + 1) != 0 || tag[1].blockNum / RELSEG_SIZE != segment;
    if (!is_last && tag[1].blockNum <= tag->blockNum + 1) continue;
    appendStringInfo(text, " %u %u", start - listed, tag->blockNum + 1 - start);
    listed = tag->blockNum + 1;
    if (!is_last) start = tag[1].blockNum;
  }
  appendStringInfoChar(text, '\n');
  return tag;
}

static const char* show_buffer_list(void) {
  enum { kLongestText = 24 << 20 };
  BufferTag* const tags = palloc_extended(sizeof(BufferTag) * (size_t)NBuffers, MCXT_ALLOC_HUGE);
  const size_t count = collect_tags(tags);
  StringInfoData text;

  qsort(tags, count, sizeof(BufferTag), compare_tags);
  initStringInfo(&text);
  for (const BufferTag* tag = tags; tag != tags + count && text.len < kLongestText;) {
    CHECK_FOR_INTERRUPTS();
    tag = append_file(&text, tag, tags + count);
  }
  pfree(tags);
  return text.data;
}

void define_buffer_list(void) {
  static char* unused = NULL;

  DefineCustomStringVariable("matriarch.buffer_list", "Lists the blocks in shared_buffers.", NULL, &unused, "",
                             PGC_INTERNAL, GUC_NOT_IN_SAMPLE | GUC_NO_SHOW_ALL | GUC_SUPERUSER_ONLY, NULL, NULL,
                             show_buffer_list);
}
