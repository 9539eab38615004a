# shellcheck shell=bash
# The page assumes a cluster with ACLs, and commands that run as its administrator.
printf '%s\n' authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS >server.properties
block 'prefix: shop' >shop.yaml
broker --config server.properties
