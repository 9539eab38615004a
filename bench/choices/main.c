/* bench_choice NAME [OPTION]...: measures the rows of one choice in turn, and prints their medians
 * as the Markdown table of its page. */
#include <stdio.h>
#include <string.h>
#include "choice.h"

static void print_figure(double v)
{
    printf(v >= 100 ? " %.0f |" : " %.3g |", v);
}

static void measure_choice(const struct bench *b, const struct choice *c)
{
    double figures[ROWS_MAX][COLUMNS_MAX][BENCH_ROUNDS_MAX], ratios[ROWS_MAX][BENCH_ROUNDS_MAX];
    int rows = 0, columns = 0;
    while (rows < ROWS_MAX && c->rows[rows].label)
        rows++;
    while (columns < COLUMNS_MAX && c->columns[columns])
        columns++;
    for (int round = 0; round < b->rounds; round++)
        for (int r = 0; r < rows; r++) {
            double got[COLUMNS_MAX] = {0};
            c->rows[r].measure(b, &c->rows[r], got);
            for (int k = 0; k < COLUMNS_MAX; k++)
                figures[r][k][round] = got[k];
            ratios[r][round] = got[0] / figures[0][0][round];
        }
    printf("| | relative speed |");
    for (int k = 0; k < columns; k++)
        printf(" %s |", c->columns[k]);
    printf("\n|---|--:|%.*s\n", 4 * columns, "--:|--:|--:|--:|");
    for (int r = 0; r < rows; r++) {
        printf("| %s |", c->rows[r].label);
        print_figure(bench_median(ratios[r], b->rounds));
        for (int k = 0; k < columns; k++)
            print_figure(bench_median(figures[r][k], b->rounds));
        printf("\n");
    }
}

int main(int argc, char **argv)
{
    const struct choice *lists[] = {
        logging_choices, queue_choices, writing_choices, index_choices, compression_choices,
        search_choices,  NULL};
    for (int i = 0; argc > 1 && lists[i]; i++)
        for (const struct choice *c = lists[i]; c->name; c++) {
            if (strcmp(c->name, argv[1]))
                continue;
            struct bench b;
            bench_init(&b, argc - 1, argv + 1);
            measure_choice(&b, c);
            return 0;
        }
    fprintf(stderr, "usage: %s NAME [OPTION]..., where NAME is a page of docs/internals/choices\n",
            argv[0]);
    return 2;
}
