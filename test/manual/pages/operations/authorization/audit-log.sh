# shellcheck shell=bash
broker --set rollway.audit.topic=audit --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
    --set allow.everyone.if.no.acl.found=true
rollway topic create wages
rollway acl deny ANONYMOUS all --topic wages
if echo 100 | rollway produce wages; then fail "the ACL has no effect"; fi
eventually sh -c 'rollway search -t audit msg:denied | grep wages'
run 'count by'
shows 'ANONYMOUS.*127.0.0.1'
