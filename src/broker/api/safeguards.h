/* Changes of users and ACLs that are rejected although the user has the permission for them. */
#pragma once

#include "broker/api/api.h"

/* For any request on its way to the controller. False: the response has the error, and the caller
 * ends the request. */
bool rw_safeguards_pass(struct rw_request *req);
