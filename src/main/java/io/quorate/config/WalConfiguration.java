package io.quorate.config;

import java.time.Duration;

/**
 * Settings of the write-ahead log and checkpoints.
 *
 * @param segmentBytes size of a log segment file
 * @param checkpointAfterBytes amount of log that triggers a checkpoint
 * @param stallTimeout time without progress of the log after which a member is stalled
 */
public record WalConfiguration(
    long segmentBytes, long checkpointAfterBytes, Duration stallTimeout) {

  static WalConfiguration from(ConfigValues values) {
    return new WalConfiguration(
        values.get(ConfigKeys.LOG_SEGMENT_SIZE),
        values.get(ConfigKeys.LOG_CHECKPOINT_AFTER),
        values.get(ConfigKeys.LOG_STALL_TIMEOUT));
  }
}
