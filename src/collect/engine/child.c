/* fork(), because posix_spawn() can not have the child end when the collector is killed. */
#include "collect/engine/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "os/os.h"

enum { NOT_INSTALLED = 127, PIPE_BYTES = 1 << 20 };

static _Noreturn void become(const char *const *argv, int input, int output, pid_t parent)
{
    char *const *words;
    memcpy((void *)&words, (const void *)&argv, sizeof(words));
    const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    (void)setpgid(0, 0); /* Ctrl-C is for the collector */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent || nothing < 0 ||
        dup2(input < 0 ? nothing : input, STDIN_FILENO) < 0 || dup2(output, STDOUT_FILENO) < 0 ||
        (input >= 0 && dup2(nothing, STDERR_FILENO) < 0))
        _exit(1);
    (void)signal(SIGTTOU, SIG_IGN);
    execvp(words[0], words);
    _exit(errno == ENOENT ? NOT_INSTALLED : 1);
}

int rw_collect_child_start(struct rw_collect_child *child, const char *const *argv, int input)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return rw_os_code(errno);
    (void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES); /* a smaller one is only slower */
    if (input < 0)
        (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    const pid_t parent = getpid(), pid = fork();
    if (pid == 0)
        become(argv, input, ends[1], parent);
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return RW_E_LIMIT;
    }
    *child = (struct rw_collect_child){pid, ends[0]};
    return RW_OK;
}

int rw_collect_child_wait(struct rw_collect_child *child)
{
    int status = 0;
    close(child->output);
    while (waitpid(child->pid, &status, 0) < 0 && errno == EINTR)
        ;
    *child = (struct rw_collect_child){0};
    if (status == 0)
        return RW_OK;
    return WIFEXITED(status) && WEXITSTATUS(status) == NOT_INSTALLED ? RW_E_NOT_FOUND : RW_E_IO;
}

void rw_collect_child_kill(struct rw_collect_child *child)
{
    if (!child->pid)
        return;
    kill(child->pid, SIGKILL);
    const int killed = rw_collect_child_wait(child);
    (void)killed;
}
