#!/usr/bin/env bash
# For the trials beside it: the broker that runs, and the commands, find the module for Protobuf with all that it needs.
set -euxo pipefail
cd "$(mktemp -d)"
cat >order.proto <<'END'
syntax = "proto3";
import "google/protobuf/timestamp.proto";
message Order { int32 amount = 1; google.protobuf.Timestamp at = 2; }
END
order='{"amount":120,"at":"2026-01-02T03:04:05Z"}'
rollway schema register orders-value order.proto
rollway produce orders --schema latest <<<"$order"
[ "$(rollway consume orders -o start -e --decode)" = "$order" ]
# The prefix with the id 1, the first message, the amount, the time, and the end of the line.
[ "$(rollway consume orders -o start -e | od -An -tx1 -w99)" = ' 00 00 00 00 01 00 08 78 12 06 08 a5 eb dc ca 06 0a' ]
