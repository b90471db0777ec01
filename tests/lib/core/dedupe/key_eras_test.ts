import { assertEquals } from "@std/assert";
import {
  firstEras,
  type KeyEra,
  SeenKeys,
} from "../../../../lib/core/dedupe/key_eras.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

const keyOf = (n: number) => ({ a: n << 16, b: n, c: n, d: n });

/** A stage whose time and numbers rise with each step. */
class Stage {
  eras: readonly KeyEra[] = firstEras;
  now = 1;
  readonly #table = new KeyTable({ withinMs: 1_000, keysMax: 100 });

  learn(n: number, takenAt = this.now): void {
    const digest = new SeenKeys(this.eras, "api", takenAt).digestOf(keyOf(n));
    this.#table.add(digest, n, this.now++);
  }

  backup() {
    return { number: this.now, atMs: this.now++ };
  }

  begin(era: Omit<KeyEra, "number">): void {
    this.eras = [...this.eras, { ...era, number: ++this.now }];
  }

  known(sourceId: string, takenAt = this.now): number[] {
    const seen = new SeenKeys(this.eras, sourceId, takenAt);
    return [1, 2, 3, 4].filter((n) =>
      seen.ownerOf(this.#table, keyOf(n), this.now) === n
    );
  }
}

Deno.test("a reset hides the earlier keys from its own source alone", () => {
  const stage = new Stage();
  stage.learn(1);
  stage.begin({ sourceIds: ["api"] });
  stage.learn(2);
  stage.begin({ sourceIds: ["file"] });
  stage.learn(3);
  assertEquals(["api", "file", "hook"].map((id) => stage.known(id)), [
    [2, 3],
    [3],
    [1, 2, 3],
  ]);
});

Deno.test("a record from before a reset sees the old keys, and stores none for its resend", () => {
  const stage = new Stage();
  stage.learn(1);
  const before = stage.now;
  stage.begin({ sourceIds: ["api"] });
  stage.learn(2, before);
  assertEquals([stage.known("api", before), stage.known("api")], [[1, 2], []]);
});

Deno.test("a restore gives the keys that the stage had at its backup", () => {
  const stage = new Stage();
  stage.learn(1);
  const first = stage.backup();
  stage.learn(2);
  const second = stage.backup();
  stage.begin({ sourceIds: ["api"] });
  stage.learn(3);
  stage.begin({ backup: first });
  assertEquals([stage.known("api"), stage.known("hook")], [[1], [1]]);
  stage.learn(4);
  const third = stage.backup();
  stage.begin({ backup: second });
  assertEquals(stage.known("api"), [1, 2]);
  stage.begin({ backup: third });
  assertEquals(stage.known("api"), [1, 4]);
});

Deno.test("the stored digest of a key never changes", () => {
  const key = { a: 1, b: 2, c: 3, d: 4 };
  const digests = [0, 2 ** 32 + 4].map((number) =>
    new SeenKeys([{ number }], "api", Infinity).digestOf(key)
  );
  assertEquals(digests, [key, { a: 5, b: 3, c: 3, d: 4 }]);
});

Deno.test("a backup right after a reset has that reset, and no key of its own millisecond", () => {
  const stage = new Stage();
  stage.learn(1);
  stage.begin({ sourceIds: ["api"] });
  const backup = { number: stage.now, atMs: stage.now + 1 };
  stage.learn(2);
  stage.learn(3);
  stage.begin({ backup });
  assertEquals(stage.known("api"), [2]);
});
