import { assert } from "@std/assert";
import {
  positionText,
  versionOf,
} from "../../../../lib/core/records/table_change.ts";

Deno.test("versionOf() stays below the next commit, however large a transaction is", () => {
  const version = (lsn: bigint, nth: number) =>
    versionOf(positionText(lsn, nth));
  assert(version(800n, 1) < version(800n, 2));
  assert(version(800n, 2 ** 32 - 1) < version(832n, 0));
  assert(version(2n ** 53n - 32n, 2 ** 32 - 1) < 2n ** 63n);
});
