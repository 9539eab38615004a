/* What is understood of a line only if its record asks for `dialects`. Pure. */
#pragma once

#include "line/record.h"

/* As rw_line_json_object(). NaN, Infinity and -Infinity, which Python writes, become strings. */
RW_MUST int rw_line_parse_loose_json(struct rw_str line, struct rw_line_record *r);

/* Adds the fields of "E1123 06:32:30.123456 7 file.go:12] text key=value", as klog and glog write
 * it. RW_E_INVAL: it is another line. */
RW_MUST int rw_line_parse_klog(struct rw_str line, struct rw_line_record *r);
