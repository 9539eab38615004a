/* What a request needs: the last column of the tables of handlers. */
#pragma once

#include "broker/connection/request.h"

rw_rights rw_needs_nothing, rw_needs_cluster_action, rw_needs_alter_cluster,
    rw_needs_describe_cluster;
