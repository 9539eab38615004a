/* Threads, as the system sees them. */
#include "os/task.h"

#include <errno.h>
#include <linux/membarrier.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include "os/confined.h"
#include "os/os.h"
#include "os/word.h"

#if __has_include(<sys/single_threaded.h>) /* glibc 2.32 */
#include <sys/single_threaded.h>
#else
static const char __libc_single_threaded;
#endif

uint32_t rw_os_task_id(void)
{
    /* Without a system call, which a program's filter may forbid: the kernel's name for a thread's
     * clock is the complement of its id, above three bits. */
    clockid_t clock;
    if (pthread_getcpuclockid(pthread_self(), &clock) == 0)
        return ~(uint32_t)clock >> 3;
    return (uint32_t)syscall(SYS_gettid);
}

uint32_t rw_os_process_id(void)
{
    return (uint32_t)getpid();
}

uint32_t rw_os_parent_id(void)
{
    return (uint32_t)getppid();
}

uint32_t rw_os_session_id(void)
{
    return (uint32_t)getsid(0);
}

bool rw_os_process_exists(uint32_t id)
{
    return kill((pid_t)id, 0) == 0 || errno != ESRCH;
}

bool rw_os_process_is_zombie(uint32_t id)
{
    struct pollfd process = {.fd = (int)syscall(SYS_pidfd_open, (pid_t)id, 0), .events = POLLIN};
    if (process.fd < 0)
        return false;
    bool has_ended = poll(&process, 1, 0) == 1 && process.revents & POLLIN;
    close(process.fd);
    return has_ended;
}

bool rw_os_process_is_foreign(uint32_t id)
{
    return kill((pid_t)id, 0) != 0 && errno == EPERM;
}

uint32_t rw_os_user_id(void)
{
    return (uint32_t)geteuid();
}

void rw_os_barrier_prepare(void)
{
    if (__libc_single_threaded && !rw_os_is_confined())
        (void)syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0);
}

void rw_os_barrier_all_threads(void)
{
    if (!rw_os_is_confined() &&
        syscall(SYS_membarrier, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, 0, 0) == 0 &&
        syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0) == 0)
        return;
    rw_os_pause(10000000);
}

/* As the program was started: daemons write their titles over the memory that the system's name
 * lies in. */
static char program[256];
static const char *program_at;

__attribute__((constructor)) static void note_program(void)
{
    program_at = program_invocation_short_name;
    snprintf(program, sizeof(program), "%s", program_at);
}

const char *rw_os_program(void)
{
    return program_invocation_short_name == program_at ? program : program_invocation_short_name;
}

void rw_os_task_name(const char *name)
{
    pthread_setname_np(pthread_self(), name);
}

int rw_os_cancel_hold(void)
{
    int before = PTHREAD_CANCEL_ENABLE;
    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before);
    return before;
}

void rw_os_cancel_release(const int *held)
{
    (void)pthread_setcancelstate(*held, NULL);
}

void rw_os_write_stderr(const char *p, size_t n)
{
    RW_OS_NOT_CANCELLED;
    int saved = errno;
    while (n > 0) {
        ssize_t done = write(STDERR_FILENO, p, n);
        if (done < 0 && errno == EINTR)
            continue;
        if (done <= 0)
            break;
        p += done;
        n -= (size_t)done;
    }
    errno = saved;
}

int rw_os_state_dir(char *ret, size_t n)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    int len = state && state[0] == '/' ? snprintf(ret, n, "%s/rollway", state)
              : geteuid() == 0         ? snprintf(ret, n, "/var/lib/rollway/spool")
              : home && home[0] == '/' ? snprintf(ret, n, "%s/.local/state/rollway", home)
                                       : -1;
    return len < 0 ? RW_E_NOT_FOUND : (size_t)len >= n ? RW_E_TOO_BIG : RW_OK;
}

void rw_os_task_idle(void)
{
    /* Each of them may be refused, and then it is only not as idle. IOPRIO_WHO_PROCESS,
     * IOPRIO_CLASS_IDLE: no header has them. */
    (void)sched_setscheduler(0, SCHED_IDLE, &(struct sched_param){0});
    (void)syscall(SYS_ioprio_set, 1, 0, 3 << 13);
}

bool rw_os_under_valgrind(void)
{
    const char *preload = getenv("LD_PRELOAD");
    return preload && strstr(preload, "/vgpreload_");
}
