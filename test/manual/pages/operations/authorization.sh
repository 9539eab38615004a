# shellcheck shell=bash
# The page assumes a listener with logins, and commands that log in as its administrator.
{
    block authorizer.class.name
    printf '%s\n' listeners=SASL_PLAINTEXT://localhost:9092 sasl.enabled.mechanisms=SCRAM-SHA-512
} >server.properties
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 sasl.username=admin sasl.password=a-long-secret >admin.properties
export ROLLWAY_COMMAND_CONFIG=$PWD/admin.properties
broker --config server.properties
run 'user set' <<<billing-secret
run 'acl check' 1
shows "^$(block 'acl check' | sed -n 's/^# //p')$"
