/* Logs orders and is killed at once, as by kill -9: orders COUNT. With 0 it ends as programs
 * should. See docs/logger/README.md. */
#include <rollway/logger.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    int count = argc > 1 ? atoi(argv[1]) : 0;
    if (rollway_logger_open("orders.log") != 0)
        fprintf(stderr, "orders: %s\n", rollway_logger_error());
    for (int i = 0; i < count; i++)
        rollway_info("order accepted", "order", i, "total", i * 0.5);
    if (count > 0)
        raise(SIGKILL);
    return rollway_logger_close(5000) == 0 ? 0 : 1;
}
