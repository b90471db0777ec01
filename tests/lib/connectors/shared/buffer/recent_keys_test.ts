import { assertEquals } from "@std/assert";
import { bufferRepeatMs } from "../../../../../lib/connectors/shared/buffer/limits.ts";
import { RecentKeys } from "../../../../../lib/connectors/shared/buffer/recent_keys.ts";
import { crc32c } from "../../../../../lib/base/crc32c.ts";
import { constant } from "../../../../../lib/core/records/byte_writer.ts";

const startMs = 1e12;

function repeatsIn(keysMax: number) {
  const recent = new RecentKeys(keysMax);
  return (key: string, checksum = -7, atMs = startMs) => {
    const view = constant(`..${key}..`);
    const write = { mark: 1, sequence: 0 };
    return !!recent.add(view, 2, view.byteLength - 2, checksum, atMs, write);
  };
}

Deno.test("RecentKeys knows each key of two generations, and no other one", () => {
  const isRepeat = repeatsIn(1_000);
  const keys = Array.from({ length: 4_500 }, (_, n) => `key ${n}`);
  assertEquals(keys.filter((key) => isRepeat(key)), []);
  assertEquals(keys.slice(3_000).filter((key) => !isRepeat(key)), []);
  assertEquals(keys.slice(2_900, 3_000).filter((key) => isRepeat(key)), []);
});

Deno.test("RecentKeys knows each checksum of a key", () => {
  const isRepeat = repeatsIn(1_000);
  assertEquals([1, 2, 2, 1].map((checksum) => isRepeat("a", checksum)), [
    false,
    false,
    true,
    true,
  ]);
});

Deno.test("RecentKeys tells keys with equal hashes apart", () => {
  const seen = new Map<number, string>(), isRepeat = repeatsIn(1_000);
  for (let n = 1;; n++) {
    const key = `${Math.imul(n, 0x9e37_79b1)} ${n}`.padEnd(20);
    const hash = crc32c(new TextEncoder().encode(key)), twin = seen.get(hash);
    seen.set(hash, key);
    if (twin === undefined) continue;
    const keys = ["~".repeat(30), twin, key];
    return assertEquals(keys.filter((each) => isRepeat(each)), []);
  }
});

Deno.test("RecentKeys finds a repeat at each place in ascending keys, also across two generations", () => {
  const keys = Array.from(
    { length: 38 },
    (_, n) => `${"k".repeat(n % 3 + 5)}${90 + n}`,
  )
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  for (let sent = 1; sent < keys.length; sent++) {
    for (let from = 0; from < sent; from++) {
      const isRepeat = repeatsIn(20);
      const arrivals = [...keys.slice(0, sent), ...keys.slice(from), ...keys];
      assertEquals(arrivals.filter((key) => !isRepeat(key)), keys);
    }
  }
});

Deno.test("RecentKeys forgets a key after two periods", () => {
  const isRepeat = repeatsIn(1_000);
  const after = (periods: number) => startMs + periods * (bufferRepeatMs + 1);
  assertEquals([0, 1, 2].map((n) => isRepeat("a", 1, after(n))), [
    false,
    true,
    false,
  ]);
});

Deno.test("RecentKeys keeps a key for a whole period, and no key of a long pause", () => {
  const isKnownAt = (...periods: number[]) => {
    const isRepeat = repeatsIn(1_000);
    const atMs = (n: number) => startMs + n * bufferRepeatMs;
    isRepeat("a");
    for (const n of periods.slice(0, -1)) isRepeat(`at ${n}`, -7, atMs(n));
    return isRepeat("a", -7, atMs(periods.at(-1)!));
  };
  assertEquals(
    [isKnownAt(2), isKnownAt(1, 2.001), isKnownAt(2.001)],
    [true, false, false],
  );
  assertEquals([isKnownAt(1, 1.5, 2.5), isKnownAt(1.5, 2.6)], [true, false]);
});

Deno.test("RecentKeys finds no repeat of a key with over 512 bytes", () => {
  const isRepeat = repeatsIn(1_000);
  const keys = [512, 513, 512, 513].map((length) => "k".repeat(length));
  assertEquals(keys.map((key) => isRepeat(key)), [false, false, true, false]);
});

Deno.test("RecentKeys answers with the first write that has the highest mark", () => {
  const recent = new RecentKeys(1_000), view = constant("a");
  const earlier = [5, 5, 3, 7, 6, 9, 9].map((mark, sequence) =>
    recent.add(view, 0, 1, 0, startMs, { mark, sequence })?.sequence
  );
  assertEquals(earlier, [undefined, 0, 0, 0, 3, 3, 5]);
});

Deno.test("RecentKeys stays exact over many generations of keys in any order", () => {
  const isRepeat = repeatsIn(16);
  const keyOf = (n: number) => `${Math.imul(n, 0x9e37_79b1) >>> 0}`;
  for (let n = 0; n < 500; n++) {
    assertEquals(isRepeat(keyOf(n)), false);
    assertEquals(isRepeat(keyOf(n - n % 16)), true);
  }
});

Deno.test("RecentKeys knows keys whose checksum cancels their hash", () => {
  const isRepeat = repeatsIn(1_000);
  const keys = Array.from({ length: 40 }, (_, n) => `key ${n}`);
  const checksumOf = (key: string) => crc32c(new TextEncoder().encode(key));
  assertEquals(
    [...keys, ...keys].filter((key) => !isRepeat(key, checksumOf(key))),
    keys,
  );
});

Deno.test("RecentKeys tells a key from a longer one that begins with it", () => {
  const isRepeat = repeatsIn(1_000);
  const keys = [4, 512, 8].map((length) => "\0".repeat(length));
  assertEquals([...keys, ...keys].filter((key) => !isRepeat(key)), keys);
});
