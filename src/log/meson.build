# Sources in reading order. Reaches the outside world only through env/.
log_lib = static_library('rw_log',
  'path.c', 'checkpoint.c', 'entry.c', 'batch_index.c', 'entry_cursor.c', 'scan.c', 'index.c', 'index_offset.c', 'index_time.c', 'file_cache.c', 'segment.c',
  'epochs.c', 'producers.c', 'producers_snapshot.c', 'partition_meta.c',
  'txn_index.c', 'txn_files.c', 'txn.c',
  'log.c', 'zeros_ahead.c', 'gather.c', 'append.c', 'direct.c', 'tail.c', 'roll.c', 'flush.c', 'read.c', 'index_repair.c', 'time.c', 'retain.c', 'tiered.c', 'truncate_to_offset.c', 'truncate_batch.c',
  'kafka_cleaner_checkpoint.c', 'contiguous.c', 'create.c', 'summary.c',
  'listing.c', 'evidence.c', 'verdict.c', 'recover.c', 'recover_segment.c', 'walk.c', 'adopt.c', 'epochs_load.c', 'cut_file.c',
  'ranges.c', 'manifest.c', 'manifest_file.c', 'old_labels.c', 'damage.c', 'missing.c', 'close_mark.c', 'checked.c', 'read_check.c',
  'splice.c', 'substitute.c', 'reopen.c',
  'reader_index.c', 'resume.c',
  'resume_file.c', 'producers_replay.c', 'txn_lost_markers.c', 'producers_memo.c', 'producers_recall.c', 'refresh.c', 'verify.c', 'repair.c', 'scrub.c', 'remove.c', 'copy_aside.c', 'write_again.c', 'identity.c', 'offset_table.c', 'inventory.c', 'judge.c', 'dir.c', 'journal.c', 'pressure.c', 'shortfall.c',
  'compact/backlog.c', 'compact/pass.c', 'compact/key_map.c', 'compact/copy.c', 'compact/filter.c', 'compact/output.c', 'compact/swap.c', 'compact/swap_recover.c',
  include_directories: inc, dependencies: [base, batch], pic: true)
log = declare_dependency(link_with: log_lib, include_directories: inc, dependencies: [base, batch])
