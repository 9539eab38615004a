# shellcheck shell=bash
broker
block init_transactions | python3
run --read-committed
shows '^order 17$'
# The same program, halted before its commit.
block init_transactions | sed 's/^p.commit_transaction.*/p.flush(); import os; os._exit(0)/' | python3
run 'txn producers'
shows orders
run 'txn list'
shows billing-1
run 'txn describe'
shows invoices
confirm 'abort billing-1'
confirm --hanging
