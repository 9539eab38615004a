# shellcheck shell=bash
# The page assumes ACLs, and commands with an administrator's rights. The provider is asked only at a sign-in.
{
    block rollway.console.oidc.issuer
    printf '%s\n' authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS
} >server.properties
broker --config server.properties
run 'acl check' 1
shows 'deny Group:contractors all on topic shop.wages'
