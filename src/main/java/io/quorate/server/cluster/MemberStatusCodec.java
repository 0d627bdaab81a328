package io.quorate.server.cluster;

import io.quorate.server.LeaderRpc;
import io.quorate.server.cluster.StatusReport.Location;
import io.quorate.server.cluster.StatusReport.Ports;
import io.quorate.state.FormatLevel;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The format of the messages that carry {@link StatusReport}s. A new field goes into a new section
 * at the end, which older readers ignore. A short message ends after the pending members. A full
 * message also carries the sender's last known etcd ports and heaps. {@link #decode} merges those,
 * and the pending members, into the local ones.
 */
final class MemberStatusCodec {
  private final PendingMembers pendingMembers;
  private final KnownEtcdPorts etcdPorts;
  private final KnownHeaps heaps;

  /**
   * All that a message says about one member.
   *
   * @param heap as in {@link KnownHeaps}, or {@link KnownHeaps#NONE}
   * @param advertised empty in a short message
   */
  record Row(
      StatusReport report,
      int heap,
      boolean heapExhausted,
      MemberCondition condition,
      Optional<AdvertisedAddresses> advertised) {}

  /**
   * @param timeMs the sender's wall-clock time
   */
  record Message(List<Row> rows, long timeMs) {}

  MemberStatusCodec(PendingMembers pendingMembers, KnownEtcdPorts etcdPorts, KnownHeaps heaps) {
    this.pendingMembers = pendingMembers;
    this.etcdPorts = etcdPorts;
    this.heaps = heaps;
  }

  byte[] encode(List<Row> rows, long timeMs) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.write(encodeReports(rows.stream().map(Row::report).toList(), timeMs, pendingMembers));
      etcdPorts.write(out);
      heaps.write(out);
      for (Row row : rows) {
        out.writeInt(row.heap());
        out.writeBoolean(row.heapExhausted());
      }
      for (Row row : rows) {
        out.writeByte(row.condition().encode());
      }
      for (Row row : rows) {
        row.advertised().orElse(AdvertisedAddresses.NONE).write(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on an in-memory stream", e);
    }
    return bytes.toByteArray();
  }

  Message decode(byte[] message) {
    try (var in = new DataInputStream(new ByteArrayInputStream(message))) {
      in.readByte();
      var reports = new StatusReport[in.readUnsignedByte()];
      for (int i = 0; i < reports.length; i++) {
        int id = in.readInt();
        long term = in.readLong();
        long applied = in.readLong();
        long committed = in.readLong();
        var reportedPorts = new Ports(in.readInt(), in.readInt(), -1);
        boolean hasDiskSpace = in.readBoolean();
        reports[i] =
            new StatusReport(
                id,
                term,
                applied,
                committed,
                hasDiskSpace,
                reportedPorts,
                0,
                Location.UNKNOWN,
                false,
                UpgradeStatus.UNKNOWN);
      }
      long timeMs = in.readLong();
      for (int i = 0; i < reports.length && in.available() > 0; i++) {
        byte[] extension = in.readNBytes(in.readUnsignedByte());
        reports[i] = extension.length == 0 ? reports[i] : reports[i].withExtension(extension);
      }
      if (Stream.of(reports).anyMatch(report -> report.level() < FormatLevel.MIN_SERVING)) {
        // Of such a release only the level matters, which keeps the cluster from serving.
        return new Message(shortRows(reports), timeMs);
      }
      for (int i = 0; i < reports.length; i++) {
        reports[i] = reports[i].withLocation(new Location(in.readUTF(), readRoundTrips(in)));
      }
      for (int i = 0; i < reports.length; i++) {
        reports[i] = reports[i].withPorts(reports[i].ports().withEtcd(in.readInt()));
      }
      pendingMembers.read(in);
      return new Message(in.available() > 0 ? readRows(reports, in) : shortRows(reports), timeMs);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot decode a member status report", e);
    }
  }

  private static List<Row> shortRows(StatusReport[] reports) {
    return Stream.of(reports)
        .map(
            report ->
                new Row(report, KnownHeaps.NONE, false, MemberCondition.UNKNOWN, Optional.empty()))
        .toList();
  }

  /** Reads the sections that a short message lacks. */
  private List<Row> readRows(StatusReport[] reports, DataInputStream in) throws IOException {
    etcdPorts.read(in);
    heaps.read(in);
    var reportedHeaps = new int[reports.length];
    var exhausted = new boolean[reports.length];
    for (int i = 0; i < reports.length; i++) {
      reportedHeaps[i] = in.readInt();
      exhausted[i] = in.readBoolean();
    }
    var conditions = new MemberCondition[reports.length];
    for (int i = 0; i < reports.length; i++) {
      conditions[i] = MemberCondition.decode(in.readByte());
    }
    var rows = new ArrayList<Row>();
    for (int i = 0; i < reports.length; i++) {
      Optional<AdvertisedAddresses> advertised = Optional.of(AdvertisedAddresses.read(in));
      rows.add(new Row(reports[i], reportedHeaps[i], exhausted[i], conditions[i], advertised));
    }
    return rows;
  }

  private static Map<Integer, Integer> readRoundTrips(DataInputStream in) throws IOException {
    var micros = new TreeMap<Integer, Integer>();
    for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
      micros.put(in.readUnsignedByte(), in.readInt());
    }
    return micros;
  }

  /** Encodes a short message. */
  static byte[] encodeReports(
      Collection<StatusReport> reports, long timeMs, PendingMembers pendingMembers) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeByte(LeaderRpc.MEMBER_STATUS.id());
      out.writeByte(reports.size());
      for (StatusReport report : reports) {
        out.writeInt(report.id());
        out.writeLong(report.term());
        out.writeLong(report.applied());
        out.writeLong(report.committed());
        out.writeInt(report.ports().http());
        out.writeInt(report.ports().zookeeper());
        out.writeBoolean(report.hasDiskSpace());
      }
      out.writeLong(timeMs);
      // For each report: a length byte and that many bytes.
      for (StatusReport report : reports) {
        byte[] upgrade = report.upgrade().encode();
        out.writeByte(2 + upgrade.length);
        out.writeByte(report.level());
        out.writeBoolean(report.stalled());
        out.write(upgrade);
      }
      for (StatusReport report : reports) {
        out.writeUTF(report.location().zone());
        out.writeByte(report.location().roundTripMicros().size());
        for (Map.Entry<Integer, Integer> roundTrip :
            report.location().roundTripMicros().entrySet()) {
          out.writeByte(roundTrip.getKey());
          out.writeInt(roundTrip.getValue());
        }
      }
      for (StatusReport report : reports) {
        out.writeInt(report.ports().etcd());
      }
      pendingMembers.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on an in-memory stream", e);
    }
    return bytes.toByteArray();
  }
}
