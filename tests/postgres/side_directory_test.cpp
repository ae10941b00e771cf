#include "postgres/files/side_directory.hpp"

#include <gmock/gmock.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <thread>

#include "postgres/herd.hpp"

namespace matriarch::postgres::real {
namespace {

// As on NFS, for the calling thread: renameat2() takes no flags.
bool refuse_exchanges() {
  std::array<sock_filter, 6> steps{{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_renameat2, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[4])),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EINVAL),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  }};
  const sock_fprog program{.len = steps.size(), .filter = steps.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

TEST(SideDirectory, ACopyTakesThePlaceOfTheOldDataWhereDirectoriesCannotBeExchanged) {
  const Directory directory;
  const std::string data = directory.path() + "/data";
  for (const std::string& one : {data, data + ".old"}) {
    std::filesystem::create_directories(one + "/global");
    write_file(one + "/global/pg_control", "old");
  }
  const auto plan = prepare_copy(data);
  ASSERT_TRUE(plan && plan->beside);
  std::filesystem::create_directories(plan->target + "/global");
  write_file(plan->target + "/global/pg_control", "new");

  std::thread([&] {
    ASSERT_TRUE(refuse_exchanges());
    const auto swapped = swap_in(*plan, data);
    EXPECT_TRUE(swapped) << swapped.error();
  }).join();

  EXPECT_EQ(read_text(data + "/global/pg_control"), "new");
  EXPECT_EQ(read_text(data + ".old/global/pg_control"), "old");
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(directory.path()), {}), 2);
}

}  // namespace
}  // namespace matriarch::postgres::real
