/* The fields that name a line's service, the best first. */
#pragma once

#include "base/slice.h"

#define RW_SERVICE_NAME(literal)                                                                   \
    {                                                                                              \
        literal, sizeof(literal) - 1                                                               \
    }

static const struct rw_str rw_service_names[] = {RW_SERVICE_NAME("service_name"),
                                                 RW_SERVICE_NAME("service.name"),
                                                 RW_SERVICE_NAME("service"),
                                                 RW_SERVICE_NAME("app"),
                                                 RW_SERVICE_NAME("application"),
                                                 RW_SERVICE_NAME("app_name"),
                                                 RW_SERVICE_NAME("app_kubernetes_io_name"),
                                                 RW_SERVICE_NAME("container"),
                                                 RW_SERVICE_NAME("container_name"),
                                                 RW_SERVICE_NAME("kubernetes.container_name"),
                                                 RW_SERVICE_NAME("k8s_container_name"),
                                                 RW_SERVICE_NAME("SYSLOG_IDENTIFIER"),
                                                 RW_SERVICE_NAME("job"),
                                                 {0}};
