#!/bin/bash
# The preStop hook: holds SIGTERM back until the cluster can do without this node, or for $1 seconds.

ask() { rollway cluster may-stop "${POD_NAME##*-}" --wait --accept-unavoidable --timeout 20s "$@" 2>&1; }

# Time for clients to find the node that an update has just replaced. Older Kubernetes ignores minReadySeconds for parallel pods.
for _ in {1..10}; do
    [[ -e /dev/shm/stop-now ]] || sleep 1
done
SECONDS=0

while ((SECONDS < $1)) && [[ ! -e /dev/shm/stop-now ]]; do
    answer=$(ask)
    status=$?
    if ((status == 3)); then
        answer=$(ask --brokers "$POD_NAME.$NODES_DOMAIN:9093")
        status=$?
    fi
    case $status in
    # 3: not even this node can be reached, as when the release is deleted. 5: it is no member.
    0 | 3 | 5) exit 0 ;;
    esac
    sleep 1
done
# Kubernetes shows the output of a hook that has failed as an event of the pod.
echo "${answer:-}"
[[ -z ${answer:-} ]]
