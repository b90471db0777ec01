// Pure: no I/O, no clock, no randomness.
/** Columns that have one value in each place. Batches that follow each other share them, and so leave no garbage. */

/** A column from the returned function can be longer than `count`, and must not be changed. */
function constantColumns<Value, Column extends ArrayLike<Value>>(
  make: (value: Value, count: number) => Column,
): (value: Value, count: number) => Column {
  let last: Column | undefined;
  return (value, count) =>
    last && last[count - 1] === value ? last : last = make(value, count);
}

export function constantTexts(): (text: string, count: number) => string[] {
  return constantColumns((text: string, count) => new Array(count).fill(text));
}

export function constantWords(): (word: number, count: number) => Uint32Array {
  return constantColumns((word: number, count) =>
    new Uint32Array(count).fill(word)
  );
}
