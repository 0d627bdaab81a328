package io.quorate.consensus.microraft.frame;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The latest address that an operator has given to a member.
 *
 * @param replaced the member's earlier addresses, which this one overrides in any configuration
 * @param term the term of the leader that made the change
 * @param sequence orders the changes of one member within a term
 */
public record AddressChange(
    int id, String address, List<String> replaced, long term, long sequence) {
  public static final Comparator<AddressChange> ORDER =
      Comparator.comparingLong(AddressChange::term).thenComparingLong(AddressChange::sequence);

  public AddressChange {
    replaced = List.copyOf(replaced);
  }

  /** Returns the address to use in place of {@code known}, which may be empty. */
  public String applyTo(String known) {
    return known.isEmpty() || replaced.contains(known) ? address : known;
  }

  public static void writeAll(DataOutput out, Collection<AddressChange> changes)
      throws IOException {
    out.writeByte(changes.size());
    for (AddressChange change : changes) {
      out.writeByte(change.id);
      out.writeUTF(change.address);
      out.writeByte(change.replaced.size());
      for (String earlier : change.replaced) {
        out.writeUTF(earlier);
      }
      out.writeLong(change.term);
      out.writeLong(change.sequence);
    }
  }

  public static List<AddressChange> readAll(DataInput in) throws IOException {
    var changes = new ArrayList<AddressChange>();
    for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
      int id = in.readUnsignedByte();
      String address = in.readUTF();
      var replaced = new ArrayList<String>();
      for (int count = in.readUnsignedByte(); count > 0; count--) {
        replaced.add(in.readUTF());
      }
      changes.add(new AddressChange(id, address, replaced, in.readLong(), in.readLong()));
    }
    return changes;
  }
}
