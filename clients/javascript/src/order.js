/** Compares by code point, which matches UTF-8 byte order. The default `sort` compares UTF-16 code units. */
export function byCodePoints(left, right) {
  let index = 0;
  while (index < left.length && left[index] === right[index]) {
    index++;
  }
  return (left.codePointAt(index) ?? -1) - (right.codePointAt(index) ?? -1);
}
