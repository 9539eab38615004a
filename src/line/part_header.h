/* A sender that cuts a line puts this header on each part. A topic with masks refuses them. */
#pragma once

#define RW_LINE_PART_HEADER "rollway.part"
