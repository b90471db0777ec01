import { assertEquals } from "@std/assert";
import { progressText } from "../../../../lib/command/once/progress_line.ts";

const at = (atMs: number, read: number, share?: number) => (
  { atMs, share, counts: { read, written: read, filtered: 0, refused: 0 } }
);

Deno.test("progressText() has a bar and the time left only if the size is known", () => {
  assertEquals(
    progressText(at(2_500, 250_000, 0.25), at(500, 50_000, 0.05)),
    "[#####---------------]  25 %  250,000 read, 100,000 a second, 8 s left",
  );
  assertEquals(
    progressText(at(2_000, 900), at(0, 100)),
    "900 read, 400 a second",
  );
});

Deno.test("progressText() promises no time at the start, while a stage waits, or after the last read", () => {
  const first = at(0, 10, 0.1),
    end = (now: Parameters<typeof progressText>[0]) =>
      progressText(now, first).slice(24);
  assertEquals(end(at(200, 20, 0.2)), "20 %  20 read");
  assertEquals(end(at(9_000, 100, 1)), "99 %  100 read, finishing");
  const trouble = { stageId: "write", code: "UNAVAILABLE", message: "" };
  assertEquals(
    end({ ...at(9_000, 20, 0.2), trouble }),
    '20 %  20 read, "write" waits',
  );
});
