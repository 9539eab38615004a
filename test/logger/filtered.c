/*
 * A daemon that filters its own system calls: filtered HOW, with ROLLWAY_LOG for its syslog socket.
 * Each logs "first" and "second". A call outside the list kills the process.
 */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <rollway/compat.h>

enum { NO_SECCOMP = 77 };

/* What libc needs for syslog(3), malloc(3), threads and fork(2), and to remove a file. */
static const unsigned allowed[] = {
    SYS_exit,
    SYS_exit_group,
    SYS_clone,
    SYS_clone3,
    SYS_wait4,
    SYS_futex,
    SYS_rseq,
    SYS_set_robust_list,
    SYS_getpid,
    SYS_rt_sigaction,
    SYS_rt_sigprocmask,
    SYS_clock_gettime,
    SYS_uname,
    SYS_getrandom,
    SYS_brk,
    SYS_mmap,
    SYS_munmap,
    SYS_mremap,
    SYS_mprotect,
    SYS_madvise,
    SYS_openat,
    SYS_close,
    SYS_read,
    SYS_write,
    SYS_fcntl,
    SYS_fstat,
    SYS_newfstatat,
    SYS_unlinkat,
    SYS_socket,
    SYS_connect,
    SYS_sendto,
#ifdef SYS_unlink
    SYS_unlink,
#endif
};
enum { ALLOWED = sizeof(allowed) / sizeof(allowed[0]) };

static void confine(unsigned flags)
{
    struct sock_filter code[ALLOWED + 3] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr))};
    for (unsigned i = 0; i < ALLOWED; i++)
        code[1 + i] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, allowed[i],
                                                   (unsigned char)(ALLOWED - i), 0);
    code[ALLOWED + 1] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS);
    code[ALLOWED + 2] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    const struct sock_fprog filter = {ALLOWED + 3, code};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter) != 0)
        exit(NO_SECCOMP);
}

static void *second(void *unused)
{
    syslog(LOG_NOTICE, "second");
    return unused;
}

static void second_in_a_thread(void)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, second, NULL) != 0 || pthread_join(thread, NULL) != 0)
        exit(3);
}

static void second_in_a_child(void)
{
    int status = 1;
    const pid_t child = fork();
    if (child == 0) {
        second(NULL);
        exit(0);
    }
    if (waitpid(child, &status, 0) != child || status != 0)
        exit(3);
}

int main(int argc, char **argv)
{
    const char *how = argc == 2 ? argv[1] : "";
    if (strstr(how, "own logger") && rollway_logger_start(NULL) != 0)
        return 3;
    if (strstr(how, "before openlog"))
        confine(0);
    openlog("timed", LOG_PID, LOG_USER);
    syslog(LOG_NOTICE, "first");
    if (!strstr(how, "before openlog"))
        confine(strstr(how, "all threads") ? SECCOMP_FILTER_FLAG_TSYNC : 0);
    if (strstr(how, "closelog between"))
        closelog();
    if (strstr(how, "a child"))
        second_in_a_child();
    else if (strstr(how, "a thread"))
        second_in_a_thread();
    else
        second(NULL);
    if (!strstr(how, "no closelog"))
        closelog();
    return strstr(how, "own logger") && rollway_logger_close(60000) != 0;
}
