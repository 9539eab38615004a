# shellcheck shell=bash
only_by script/grpc
needs grpcurl
run ' list'
shows rollway.v1.BrokerService
start Consume
shows aGVsbG8=
run GetTopic
shows retention.ms
