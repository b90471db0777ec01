import { assertEquals } from "@std/assert";
import {
  dialTurnMs,
  takeTurn,
} from "../../../../../lib/connectors/shared/connection/dial_turns.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

Deno.test("takeTurn() lets a call wait for the end of another, but not for a long one", async () => {
  const time = new ManualTime();
  const turns = new Map<string, Disposable>(), left = new AbortController();
  for (const name of "abcde") {
    takeTurn("server", 1, name === "b" ? left.signal : undefined, time)
      .then((turn) => turns.set(name, turn));
  }
  const started = async (ms = 0) => {
    await time.advance(ms);
    return [...turns.keys()].join("");
  };
  const end = (name: string) => turns.get(name)![Symbol.dispose]();
  assertEquals(await started(), "a");
  left.abort();
  assertEquals(await started(), "ab");
  end("b");
  assertEquals(await started(), "ab");
  end("a");
  assertEquals(await started(), "abc");
  assertEquals(await started(dialTurnMs), "abcd");
  end("c");
  assertEquals(await started(), "abcd");
});
