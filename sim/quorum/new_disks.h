/* Fixed schedules for cluster bootstrap, and for voters that have lost their disk or records. */
#pragma once

void rw_qsim_first_batch_is_lost(void);
void rw_qsim_second_bootstrap_is_lost(void);
void rw_qsim_first_sync_hangs(void);
void rw_qsim_disk_is_replaced_during_change(void);
void rw_qsim_voter_restarts_during_catch_up(void);
void rw_qsim_two_voters_are_empty(void);
void rw_qsim_added_voter_meets_stale_leader(void);
void rw_qsim_voter_meets_stale_leader_twice(void);
void rw_qsim_voter_meets_two_stale_leaders(void);
void rw_qsim_delayed_fetch_meets_stale_leader(void);
void rw_qsim_delayed_vote_meets_empty_voter(void);
