/* For each line "READER, a tab, WRITER" of Avro schemas, prints yes, no or invalid. */
#include <stdio.h>
#include <stdlib.h>
#include "base/text.h"
#include "serde/schema.h"

static const char *verdict_on(struct rw_str line)
{
    struct rw_schema *reader = NULL, *writer = NULL;
    struct rw_buf reasons = {0};
    const char *verdict = "invalid";
    const struct rw_str first = rw_text_cut(&line, '\t');
    if (!rw_schema_parse(RW_SCHEMA_AVRO, first, NULL, 0, &reader, NULL) &&
        !rw_schema_parse(RW_SCHEMA_AVRO, line, NULL, 0, &writer, NULL) && !rw_schema_flaw(reader) &&
        !rw_schema_flaw(writer))
        verdict = rw_schema_reads(reader, writer, &reasons, NULL) ? "failed"
                  : reasons.n                                     ? "no"
                                                                  : "yes";
    rw_buf_deinit(&reasons);
    rw_schema_release(reader);
    rw_schema_release(writer);
    return verdict;
}

int main(void)
{
    char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, stdin) > 0)
        puts(verdict_on(rw_str(line)));
    free(line);
    return 0;
}
