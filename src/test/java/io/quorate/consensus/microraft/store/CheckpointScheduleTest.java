package io.quorate.consensus.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CheckpointScheduleTest {
  private static final long TRIGGER_BYTES = 128L << 20;
  private static final int MEMBERS = 3;
  private static final int MAX_ENTRY_BYTES = 20_000;

  @Test
  void checkpointsStayStaggeredDespiteUnscheduledSnapshots() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          List<CheckpointSchedule> schedules = schedules();
          var scheduledAt = new ArrayList<List<Long>>();
          schedules.forEach(schedule -> scheduledAt.add(new ArrayList<>()));
          long logWeight = 0;
          for (int index = 1; logWeight < 20 * TRIGGER_BYTES; index++) {
            int bytes = random.nextInt(1, MAX_ENTRY_BYTES);
            logWeight += bytes + TRIGGER_BYTES / CheckpointSchedule.ENTRIES_PER_CHECKPOINT;
            for (int i = 0; i < MEMBERS; i++) {
              CheckpointSchedule schedule = schedules.get(i);
              schedule.onApplied(bytes);
              if (schedule.isDue()) {
                scheduledAt.get(i).add(logWeight);
                schedule.onSnapshotTaken(index);
              } else if (isUnscheduledSnapshot(random)) {
                schedule.onSnapshotTaken(index);
              }
            }
          }
          for (int i = 0; i < MEMBERS; i++) {
            assertThat(scheduledAt.get(i)).hasSize(20);
            for (int j = 0; j < i; j++) {
              assertApart(scheduledAt.get(i), scheduledAt.get(j));
            }
          }
        });
  }

  private static boolean isUnscheduledSnapshot(Random random) {
    return random.nextInt(80_000) == 0;
  }

  private static void assertApart(List<Long> positions, List<Long> otherPositions) {
    for (long position : positions) {
      for (long other : otherPositions) {
        assertThat(Math.abs(position - other)).isGreaterThan(TRIGGER_BYTES / 5);
      }
    }
  }

  @Test
  void entryCountTriggersCheckpoint() {
    CheckpointSchedule schedule = schedules().getFirst();
    int entries = 0;
    for (int index = 1; index <= 10 * CheckpointSchedule.ENTRIES_PER_CHECKPOINT; index++) {
      entries++;
      schedule.onApplied(1);
      if (schedule.isDue()) {
        assertThat(entries).isLessThanOrEqualTo(CheckpointSchedule.ENTRIES_PER_CHECKPOINT);
        schedule.onSnapshotTaken(index);
        entries = 0;
      }
    }
    assertThat(entries).isLessThan(CheckpointSchedule.ENTRIES_PER_CHECKPOINT);
  }

  @Test
  void backlogLimitIsFourTimesTriggerSize() {
    CheckpointSchedule schedule = schedules().getFirst();
    schedule.onApplied(2 * TRIGGER_BYTES);
    schedule.onSnapshotTaken(1);
    schedule.onApplied(TRIGGER_BYTES);
    schedule.onSnapshotTaken(2);
    schedule.onApplied(TRIGGER_BYTES - MAX_ENTRY_BYTES);
    assertThat(schedule.isAtLimit()).isFalse();
    schedule.onApplied(MAX_ENTRY_BYTES);
    assertThat(schedule.isAtLimit()).isTrue();
    schedule.onCheckpointDurable(1);
    assertThat(schedule.isAtLimit()).isFalse();
    assertThat(schedule.isShutdownCheckpointNeeded()).isTrue();
    schedule.onSnapshotTaken(3);
    schedule.onCheckpointDurable(3);
    assertThat(schedule.isShutdownCheckpointNeeded()).isFalse();
  }

  @Test
  void largeDataSetRaisesLimitAsFarAsDiskSpaceAllows() {
    CheckpointSchedule schedule = schedules().getFirst();
    schedule.onApplied(5 * TRIGGER_BYTES);

    schedule.scaleLimit(20 * TRIGGER_BYTES, Long.MAX_VALUE);
    assertThat(schedule.isAtLimit()).isFalse();
    assertThat(schedule.throttleDelayNanos(1_000)).isZero();
    assertThat(schedule.urgency()).isEqualTo(100);

    schedule.scaleLimit(12 * TRIGGER_BYTES, Long.MAX_VALUE);
    assertThat(schedule.throttleDelayNanos(1_000)).isPositive();

    schedule.scaleLimit(10 * TRIGGER_BYTES, Long.MAX_VALUE);
    assertThat(schedule.isAtLimit()).isTrue();

    schedule.scaleLimit(20 * TRIGGER_BYTES, 40 * TRIGGER_BYTES);
    assertThat(schedule.isAtLimit()).isTrue();
  }

  @Test
  void throttleDelayGrowsAsBacklogNearsLimit() {
    CheckpointSchedule schedule = schedules().getFirst();
    long entryBytes = TRIGGER_BYTES / 100;
    long previousDelay = 0;
    for (int part = 0; part < 4 * 100 - 1; part++) {
      schedule.onApplied(entryBytes);
      long delay = schedule.throttleDelayNanos(entryBytes);
      assertThat(delay).isBetween(previousDelay, TimeUnit.MILLISECONDS.toNanos(500));
      if (part < 2 * 100) {
        assertThat(delay).isZero();
      }
      previousDelay = delay;
    }
    assertThat(previousDelay).isPositive();
    assertThat(schedule.urgency()).isEqualTo(100);

    schedule.onSnapshotTaken(1);
    schedule.onCheckpointDurable(1);

    assertThat(schedule.throttleDelayNanos(entryBytes)).isZero();
    assertThat(schedule.urgency()).isZero();
  }

  @Test
  void idleCheckpointIsDueAfterThreeSecondsOfLowLoad() {
    CheckpointSchedule schedule = schedules().getFirst();
    schedule.onApplied(TRIGGER_BYTES / 8);
    schedule.updateIdleTimer(TimeUnit.SECONDS.toNanos(1));
    assertThat(schedule.isIdleCheckpointDue(TimeUnit.MILLISECONDS.toNanos(3_999))).isFalse();
    schedule.onApplied(TRIGGER_BYTES / 10_000);
    schedule.updateIdleTimer(TimeUnit.SECONDS.toNanos(2));
    assertThat(schedule.isIdleCheckpointDue(TimeUnit.SECONDS.toNanos(4))).isTrue();
    schedule.onApplied(TRIGGER_BYTES / 1_000);
    schedule.updateIdleTimer(TimeUnit.SECONDS.toNanos(4));
    assertThat(schedule.isIdleCheckpointDue(TimeUnit.SECONDS.toNanos(5))).isFalse();
    schedule.onSnapshotTaken(9);
    schedule.updateIdleTimer(TimeUnit.SECONDS.toNanos(5));
    assertThat(schedule.isIdleCheckpointDue(TimeUnit.SECONDS.toNanos(9))).isFalse();
  }

  private static List<CheckpointSchedule> schedules() {
    var schedules = new ArrayList<CheckpointSchedule>();
    for (int id = 1; id <= MEMBERS; id++) {
      schedules.add(new CheckpointSchedule(TRIGGER_BYTES, id, 0));
    }
    return schedules;
  }
}
