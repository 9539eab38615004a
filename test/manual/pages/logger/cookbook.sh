# shellcheck shell=bash
broker
echo '{"msg":"order accepted","request":"r-042"}' | tee app.log | rollway produce app-logs
