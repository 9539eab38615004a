/*
 * What daemons do, each in one function: daemons HOW SETTINGS [NUMBER]. daemons.py knows what is to
 * come of it. Lines are "n=0", "n=1" and so on; "who" says which process it was.
 */
#include <fcntl.h>
#include <grp.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <rollway/logger.h>

extern char **environ;
static char **args;
static int number;

static void say(int who, int from, int to)
{
    for (int n = from; n < to; n++)
        rollway_info("line", "who", who, "n", n);
}

static void ms(long n)
{
    nanosleep(&(struct timespec){.tv_sec = n / 1000, .tv_nsec = n % 1000 * 1000000}, NULL);
}

static void need(int fine, int code)
{
    if (!fine)
        _exit(code);
}

static void become_nobody(void)
{
    need(setgroups(0, NULL) == 0 && setgid(65534) == 0 && setuid(65534) == 0, 10);
}

static void wait_for(int children)
{
    int status;
    for (int i = 0; i < children; i++)
        need(wait(&status) > 0 && status == 0, 11);
}

/* nginx, Apache, PostgreSQL: some close their log, some just end. */
static void workers(void)
{
    say(0, 0, 10);
    for (int who = 1; who <= number; who++)
        if (fork() == 0) {
            if (getuid() == 0)
                become_nobody();
            for (int n = 0; n < 2000; n += 100) {
                say(who, n, n + 100);
                ms(1);
            }
            _exit(who % 2 ? 0 : rollway_logger_close(10000) != 0);
        }
    say(0, 10, 20);
    wait_for(number);
}

static void *log_on(void *who)
{
    for (int n = 0; n < 500; n += 10) {
        say((int)(size_t)who, n, n + 10);
        ms(1);
    }
    return NULL;
}

/* Threads in a child, and children of children. */
static void tree(void)
{
    for (int i = 1; i <= 3; i++)
        if (fork() == 0) {
            pthread_t threads[3];
            for (int t = 0; t < 3; t++)
                need(pthread_create(&threads[t], NULL, log_on, (void *)(size_t)(10 * i + t)) == 0,
                     12);
            pid_t grandchild = fork();
            if (grandchild == 0) {
                say(100 + i, 0, 50);
                _exit(0);
            }
            for (int t = 0; t < 3; t++)
                pthread_join(threads[t], NULL);
            need(waitpid(grandchild, NULL, 0) == grandchild, 13);
            _exit(0);
        }
    wait_for(3);
}

/* cron: the child becomes another program, by each of the ways there are. The daemon lives on, and
 * has nothing more to say. */
static void jobs(void)
{
    static char *const argv[] = {"true", NULL};
    say(0, 0, 1);
    for (int i = 1; i <= number; i++) {
        pid_t pid = i % 3 == 0 ? vfork() : fork();
        if (pid == 0) {
            say(i, 0, 3);
            execv("/bin/true", argv);
            _exit(14);
        }
        need(waitpid(pid, NULL, 0) == pid, 15);
        need(posix_spawn(&pid, "/bin/true", NULL, NULL, argv, environ) == 0, 16);
        need(waitpid(pid, NULL, 0) == pid, 17);
    }
    puts("done");
    fflush(stdout);
    getchar();
    kill(getpid(), SIGKILL);
}

/* Programs (program0, program1, program2) that become each other: only the last one ends as it
 * should. */
static void chain(void)
{
    char next[16], program[32];
    say(number, 0, 20);
    if (number == 0)
        return;
    snprintf(next, sizeof(next), "%d", number - 1);
    snprintf(program, sizeof(program), "./program%d", number % 3);
    execl(program, program, args[1], args[2], next, (char *)NULL);
    _exit(18);
}

/* The same, but each has taken over all lines of the one before when it becomes the next. */
static void unhurried_chain(void)
{
    need(rollway_logger_flush(60000) == 0, 26);
    chain();
}

/* Killed before anything is written. */
static void at_once(void)
{
    say(number, 0, 20);
    kill(getpid(), SIGKILL);
}

/* daemon(3) by hand: what matters is the grandchild, and who made it is gone. */
static void twice(void)
{
    say(0, 0, 5);
    if (fork() != 0)
        _exit(0);
    setsid();
    if (fork() != 0)
        _exit(0);
    closefrom(0);
    say(1, 0, 5);
    ms(500);
    say(1, 5, 10);
}

/* The parent ends first, in the middle of it, and its children go on. */
static void orphans(void)
{
    for (int who = 1; who <= 4; who++)
        if (fork() == 0) {
            close(STDOUT_FILENO);
            close(STDERR_FILENO);
            for (int n = 0; n < 1000; n += 10) {
                say(who, n, n + 10);
                ms(10);
            }
            _exit(rollway_logger_close(10000) != 0);
        }
    say(0, 0, 100);
    ms(300);
    if (number)
        kill(getpid(), SIGKILL);
}

/* Workers are killed while they log, and say in shared memory how far they came. */
static void killed(void)
{
    _Atomic int *said = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    need(said != MAP_FAILED, 19);
    for (int who = 1; who <= number; who++) {
        pid_t pid = fork();
        if (pid == 0)
            for (int n = 0;; n++) {
                say(who, n, n + 1);
                said[who] = n + 1;
                if (n % 100 == 0)
                    ms(1);
            }
        ms(5 + who * 7 % 20);
        kill(pid, SIGKILL);
        waitpid(pid, NULL, 0);
        printf("%d ", said[who]);
    }
    puts("");
}

/* In another root, as the user that is left. */
static void jailed(void)
{
    say(0, 0, 10);
    pid_t pid = fork();
    if (pid == 0) {
        need(chroot("jail") == 0 && chdir("/") == 0, 20);
        become_nobody();
        say(1, 0, 20);
        _exit(rollway_logger_close(10000) != 0);
    }
    wait_for(1);
    rollway_logger_flush(10000);
    need(chroot("jail") == 0 && chdir("/") == 0, 21);
    become_nobody();
    for (int n = 10; n < 40; n++) {
        say(0, n, n + 1);
        ms(50);
    }
}

/* With write.level: what a child has said is in the log when its call returns. */
static void at_its_word(void)
{
    pid_t pid = fork();
    if (pid == 0) {
        for (int n = 0; n < number; n++) {
            char line[32], text[200] = "";
            time_t called = time(NULL);
            say(1, n, n + 1);
            if (time(NULL) != called) /* it may have given up on a stalled parent, after a second */
                rollway_logger_flush(60000);
            int log = open("log", O_RDONLY);
            (void)lseek(log, -100, SEEK_END); /* shorter: all of it */
            need(read(log, text, sizeof(text) - 1) > 0, 24);
            close(log);
            snprintf(line, sizeof(line), " who=1 n=%d\n", n);
            need(strstr(text, line) != NULL, 25);
        }
        _exit(0);
    }
    wait_for(1);
}

static void *flush(void *arg)
{
    rollway_logger_flush(30000);
    return arg;
}

static void *close_it(void *arg)
{
    rollway_logger_close(30000);
    return arg;
}

/* A disk that is full, for which somebody waits: a fork does not wait with it. Prints the longest,
 * in milliseconds. */
static void forks_meanwhile(void)
{
    pthread_t thread;
    long most = 0;
    say(0, 0, 5);
    need(pthread_create(&thread, NULL, number ? close_it : flush, NULL) == 0, 22);
    for (int i = 0; i < 20; i++) {
        struct timespec a, b;
        ms(20);
        clock_gettime(CLOCK_MONOTONIC, &a);
        pid_t pid = fork();
        if (pid == 0)
            _exit(0);
        clock_gettime(CLOCK_MONOTONIC, &b);
        waitpid(pid, NULL, 0);
        long took = (b.tv_sec - a.tv_sec) * 1000 + (b.tv_nsec - a.tv_nsec) / 1000000;
        most = took > most ? took : most;
    }
    printf("%ld\n", most);
    fflush(stdout);
    _exit(0);
}

/* Closes all descriptors and takes their numbers. Returns the socket at the other end of them. */
static int reuse_descriptors(void)
{
    int pair[2];
    closefrom(3);
    need(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair) == 0, 26);
    int other_end = fcntl(pair[1], F_DUPFD, 100);
    for (int fd = pair[1]; fd < 20; fd++)
        dup2(pair[0], fd);
    return other_end;
}

static int logs_in_destructor;

__attribute__((destructor)) static void log_in_destructor(void)
{
    if (logs_in_destructor)
        say(99, 0, 3);
}

static long long dropped;

/* Prints how many lines were dropped. */
static void overflow_ring(void)
{
    struct rollway_logger_stats stats = {.size = sizeof(stats)};
    while (!stats.dropped[ROLLWAY_INFO]) {
        say(0, 0, 10000);
        rollway_logger_get_stats(&stats);
    }
    dropped = (long long)stats.dropped[ROLLWAY_INFO];
    printf("%lld\n", dropped);
}

/* The arguments are steps. After "fork" the child goes on, and the parent waits for it. */
static void steps(void)
{
    int who = 0, other_end = -1;
    for (char **step = args + 3; *step; step++) {
        if (strcmp(*step, "log") == 0) {
            say(who++, 0, 3);
        } else if (strcmp(*step, "flush") == 0) {
            need(rollway_logger_flush(30000) == 0, 27);
        } else if (strcmp(*step, "daemon") == 0) {
            need(daemon(1, 1) == 0, 28);
        } else if (strcmp(*step, "setuid") == 0) {
            become_nobody();
        } else if (strcmp(*step, "chroot") == 0) {
            need(chroot("jail") == 0 && chdir("/") == 0, 29);
        } else if (strcmp(*step, "closefrom") == 0) {
            other_end = reuse_descriptors();
        } else if (strcmp(*step, "overflow") == 0) {
            overflow_ring();
        } else if (strcmp(*step, "destructor") == 0) {
            logs_in_destructor = 1;
        } else if (strcmp(*step, "exit") == 0) {
            exit(0);
        } else if (strcmp(*step, "_exit") == 0) {
            _exit(0);
        } else if (strcmp(*step, "reopen") == 0) {
            rollway_logger_reopen();
        } else if (strcmp(*step, "reload") == 0) {
            need(rollway_logger_reload() == 0, 31);
        } else if (strcmp(*step, "fork") == 0 && fork() != 0) {
            struct rollway_logger_stats stats = {.size = sizeof(stats)};
            wait_for(1);
            rollway_logger_get_stats(&stats);
            dropped = (long long)stats.dropped[ROLLWAY_INFO]; /* by the child */
            return;
        }
    }
    need(read(other_end, &who, 1) < 0, 30);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *how;
        void (*live)(void);
    } lives[] = {{"workers", workers},
                 {"tree", tree},
                 {"steps", steps},
                 {"jobs", jobs},
                 {"chain", chain},
                 {"unhurried_chain", unhurried_chain},
                 {"twice", twice},
                 {"orphans", orphans},
                 {"killed", killed},
                 {"jailed", jailed},
                 {"forks", forks_meanwhile},
                 {"at_once", at_once},
                 {"at_its_word", at_its_word}};
    if (argc < 3)
        return 2;
    const char *user = getenv("DAEMONS_USER");
    need(!user || (setgroups(0, NULL) == 0 && setuid((uid_t)atoi(user)) == 0), 23);
    args = argv;
    memset(argv[0], 'a' + getpid() % 26,
           strlen(argv[0])); /* as daemons that say there what they do */
    number = argc > 3 ? atoi(argv[3]) : 0;
    struct rollway_logger_options options = {.size = sizeof(options), .settings = argv[2]};
    if (rollway_logger_start(&options) != 0) {
        fprintf(stderr, "%s\n", rollway_logger_error());
        return 1;
    }
    for (size_t i = 0; i < sizeof(lives) / sizeof(lives[0]); i++)
        if (strcmp(lives[i].how, argv[1]) == 0)
            lives[i].live();
    return rollway_logger_close(10000) == dropped ? 0 : 5;
}
