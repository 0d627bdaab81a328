package io.quorate.state.tree;

import java.util.Arrays;

/**
 * The heap that G1 or Shenandoah leaves unused around a set of large arrays. An array of more than
 * half a region takes whole regions, and a smaller one never spans two, so an array can take twice
 * its size. A sum may include {@linkplain #ofOverhead overhead} that a weight omits.
 *
 * <p>The region size depends on a member's heap, so there is one sum for each. They are derived
 * from the data, and affect neither apply nor digests. Immutable.
 */
public final class RegionPadding {
  /** Smaller arrays waste less than 1/8 of the smallest region, and are not counted. */
  public static final int MIN_ARRAY_BYTES = 30 << 10;

  /** Likewise, for regions of 1 MB and more. */
  private static final int MIN_ARRAY_BYTES_IN_LARGE_REGIONS = 120 << 10;

  private static final int MIN_REGION_SHIFT = 18;

  /** The powers of 2 from 256 KB to 32 MB. */
  private static final int REGION_SIZES = 8;

  /** Covers the array header and the metadata that is packed with a value. */
  private static final int HEADER_BYTES = 64;

  public static final RegionPadding NONE = new RegionPadding(new long[REGION_SIZES], 0);

  private final long[] sums;
  private final long overheadBytes;

  private RegionPadding(long[] sums, long overheadBytes) {
    this.sums = sums;
    this.overheadBytes = overheadBytes;
  }

  /**
   * Returns heap usage with any collector, which a published or replicated weight cannot include.
   */
  public static RegionPadding ofOverhead(long bytes) {
    return bytes == 0 ? NONE : new RegionPadding(NONE.sums, bytes);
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
      int minBytes = Math.min(MIN_ARRAY_BYTES << i, MIN_ARRAY_BYTES_IN_LARGE_REGIONS);
      sums[i] = arrayBytes < minBytes ? 0 : occupied - size;
    }
    return new RegionPadding(sums, 0);
  }

  public RegionPadding plus(RegionPadding other) {
    return other == NONE ? this : this == NONE ? other : add(other, 1);
  }

  public RegionPadding minus(RegionPadding other) {
    return other == NONE ? this : add(other, -1);
  }

  private RegionPadding add(RegionPadding other, int sign) {
    var result = new long[REGION_SIZES];
    Arrays.setAll(result, i -> sums[i] + sign * other.sums[i]);
    return new RegionPadding(result, overheadBytes + sign * other.overheadBytes);
  }

  /**
   * @param regionBytes a power of 2, or 0 for a collector without regions
   */
  public long bytes(int regionBytes) {
    int index = Integer.numberOfTrailingZeros(regionBytes) - MIN_REGION_SHIFT;
    return overheadBytes + (regionBytes == 0 ? 0 : sums[Math.clamp(index, 0, REGION_SIZES - 1)]);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RegionPadding that
        && overheadBytes == that.overheadBytes
        && Arrays.equals(sums, that.sums);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(sums);
  }

  @Override
  public String toString() {
    return overheadBytes + " + " + Arrays.toString(sums);
  }
}
