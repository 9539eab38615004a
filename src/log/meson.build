# Sources in reading order. Reaches the outside world only through env/.
log_lib = static_library('rw_log',
  'format/path.c', 'format/checkpoint.c', 'format/entry.c', 'segment/batch_index.c', 'segment/entry_cursor.c', 'segment/scan.c', 'format/index.c', 'format/index_offset.c', 'format/index_time.c', 'segment/file_cache.c', 'segment/segment.c',
  'format/epochs.c', 'format/producers.c', 'format/producers_snapshot.c', 'format/partition_meta.c',
  'format/txn_index.c', 'segment/txn_files.c', 'write/txn.c',
  'open.c', 'segment/zeros_ahead.c', 'write/gather.c', 'write/append.c', 'write/direct.c', 'read/tail.c', 'write/roll.c', 'state/flush.c', 'read/read.c', 'read/index_repair.c', 'read/time.c', 'retention/retain.c', 'retention/tiered.c', 'retention/truncate_to_offset.c', 'retention/truncate_batch.c',
  'format/kafka_cleaner_checkpoint.c', 'state/contiguous.c', 'recovery/create.c', 'datadir/summary.c',
  'recovery/listing.c', 'recovery/evidence.c', 'format/verdict.c', 'recovery/recover.c', 'recovery/recover_segment.c', 'read/walk.c', 'read/adopt.c', 'recovery/epochs_load.c', 'state/cut_file.c',
  'format/ranges.c', 'format/manifest.c', 'state/manifest_file.c', 'state/old_labels.c', 'state/damage.c', 'recovery/missing.c', 'format/close_mark.c', 'format/checked.c', 'read/read_check.c',
  'repair/splice.c', 'repair/substitute.c', 'repair/reopen.c',
  'read/reader_index.c', 'write/resume.c',
  'format/resume_file.c', 'write/producers_replay.c', 'write/txn_lost_markers.c', 'write/producers_memo.c', 'write/producers_recall.c', 'follow/refresh.c', 'read/verify.c', 'repair/repair.c', 'repair/scrub.c', 'datadir/remove.c', 'repair/copy_aside.c', 'repair/write_again.c', 'datadir/identity.c', 'datadir/offset_table.c', 'datadir/inventory.c', 'datadir/judge.c', 'datadir/dir.c', 'datadir/journal.c', 'datadir/pressure.c', 'datadir/shortfall.c',
  'compact/backlog.c', 'compact/pass.c', 'compact/key_map.c', 'compact/copy.c', 'compact/filter.c', 'compact/output.c', 'compact/swap.c', 'compact/swap_recover.c',
  include_directories: inc, dependencies: [base, batch], pic: true)
log = declare_dependency(link_with: log_lib, include_directories: inc, dependencies: [base, batch])
