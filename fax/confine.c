/* What a broken or malicious fax can reach and use up. */
#include "fax.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A limit that is lower already stays. */
static void limit_resources(void)
{
    const struct { int what; rlim_t most; } limits[] = {
        { RLIMIT_AS, 512UL << 20 }, { RLIMIT_CPU, 600 }, { RLIMIT_FSIZE, 64UL << 20 }, { RLIMIT_NOFILE, 16 }, { RLIMIT_CORE, 0 },
    };
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        struct rlimit limit = { limits[i].most, limits[i].most };
        setrlimit(limits[i].what, &limit);
    }
}

/* No file outside of the working directory, so not the node's keys. A kernel without Landlock goes without this. */
static bool limit_files(void)
{
    const __u64 access = LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_READ_DIR
                         | LANDLOCK_ACCESS_FS_MAKE_REG | LANDLOCK_ACCESS_FS_REMOVE_FILE;
    struct landlock_ruleset_attr handled = { .handled_access_fs = access };
    int rules = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (rules < 0)
        return true;
    struct landlock_path_beneath_attr here = { .allowed_access = access, .parent_fd = open(".", O_PATH) };
    bool is_done = syscall(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &here, 0) == 0
                   && syscall(SYS_landlock_restrict_self, rules, 0) == 0;
    close(here.parent_fd);
    close(rules);
    return is_done;
}

/* Files, memory and the time: no network, no other program, no signal to the node. */
static bool limit_system_calls(void)
{
    const int allowed[] = {
        SCMP_SYS(read), SCMP_SYS(write), SCMP_SYS(openat), SCMP_SYS(close), SCMP_SYS(lseek), SCMP_SYS(fstat),
        SCMP_SYS(newfstatat), SCMP_SYS(statx), SCMP_SYS(getdents64), SCMP_SYS(brk), SCMP_SYS(mmap), SCMP_SYS(munmap),
        SCMP_SYS(mremap), SCMP_SYS(futex), SCMP_SYS(sysinfo), SCMP_SYS(clock_gettime), SCMP_SYS(exit_group),
    };
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
    bool is_done = filter != NULL;
    for (size_t i = 0; is_done && i < sizeof allowed / sizeof *allowed; i++)
        is_done = seccomp_rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0) == 0;
    is_done = is_done && seccomp_load(filter) == 0;
    seccomp_release(filter);
    return is_done;
}

bool confine(void)
{
    limit_resources();
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && limit_files() && limit_system_calls();
}
