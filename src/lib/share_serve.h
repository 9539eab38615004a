/* Carries out the requests of one connection to the host of a shared log. */
#pragma once

#include "lib/cohort.h"
#include "lib/term.h"
#include "os/local_socket.h"

/* What all connections of a host share. */
struct rollway_service {
    struct rollway_log *writer;
    struct rollway_term term;
    struct rollway_cohort cohort;
    atomic_size_t unsynced_bytes;
};

/* Returns when the connection has ended. Any number of threads may call it at once. */
void rollway_serve(struct rollway_service *service, struct rw_os_local *socket);
