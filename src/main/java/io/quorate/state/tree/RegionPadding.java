package io.quorate.state.tree;

import java.util.Arrays;

/**
 * The heap that G1 leaves unused around a set of large arrays. An array of more than half a region
 * takes whole regions, and a smaller one never spans two, so an array can take twice its size.
 *
 * <p>The region size depends on a member's heap, so there is one sum for each. They are derived
 * from the data, and affect neither apply nor digests. Immutable.
 */
public final class RegionPadding {
  /** Smaller arrays waste less than 1/8 of a region, and are not counted. */
  public static final int MIN_ARRAY_BYTES = 120 << 10;

  private static final int MIN_REGION_SHIFT = 20;

  /** The powers of 2 from 1 MB to 32 MB. */
  private static final int REGION_SIZES = 6;

  /** Covers the array header and the metadata that is packed with a value. */
  private static final int HEADER_BYTES = 64;

  public static final RegionPadding NONE = new RegionPadding(new long[REGION_SIZES]);

  private final long[] sums;

  private RegionPadding(long[] sums) {
    this.sums = sums;
  }

  /** Returns the padding of one array. */
  public static RegionPadding of(long arrayBytes) {
    if (arrayBytes < MIN_ARRAY_BYTES) {
      return NONE;
    }
    long size = arrayBytes + HEADER_BYTES;
    var sums = new long[REGION_SIZES];
    for (int i = 0; i < REGION_SIZES; i++) {
      long region = 1L << (MIN_REGION_SHIFT + i);
      long occupied =
          size > region ? Math.ceilDiv(size, region) * region : region / (region / size);
      sums[i] = occupied - size;
    }
    return new RegionPadding(sums);
  }

  public RegionPadding plus(RegionPadding other) {
    return other == NONE ? this : add(other, 1);
  }

  public RegionPadding minus(RegionPadding other) {
    return other == NONE ? this : add(other, -1);
  }

  private RegionPadding add(RegionPadding other, int sign) {
    var result = new long[REGION_SIZES];
    Arrays.setAll(result, i -> sums[i] + sign * other.sums[i]);
    return new RegionPadding(result);
  }

  /**
   * @param regionBytes a power of 2, or 0 for a collector without regions
   */
  public long bytes(int regionBytes) {
    int index = Integer.numberOfTrailingZeros(regionBytes) - MIN_REGION_SHIFT;
    return regionBytes == 0 ? 0 : sums[Math.clamp(index, 0, REGION_SIZES - 1)];
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RegionPadding that && Arrays.equals(sums, that.sums);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(sums);
  }

  @Override
  public String toString() {
    return Arrays.toString(sums);
  }
}
