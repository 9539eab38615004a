/* A topic that validates schemas takes null values. So a line whose sender cannot be told of a
 * refusal is stored in this header, which is then the record's first. Search takes it out again. */
#pragma once

#define RW_LINE_WRAPPED_HEADER "rollway.line"
