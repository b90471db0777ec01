import { assertEquals } from "@std/assert";
import { letters } from "../../../../lib/base/released_texts.ts";
import { errorsAfterReplay } from "../../../../lib/core/flow/replay_errors.ts";

const bad = { errorCode: "INVALID_ARGUMENT", errorMessage: "no total" };
const down = { errorCode: "UNAVAILABLE", errorMessage: "down" };
const firstError = "INVALID_ARGUMENT: no total";
const at = (stageId: string, errors: object) => ({
  stageId,
  lineage: 0,
  ...errors,
});

Deno.test("errorsAfterReplay() keeps an error that says more, but only at its own place", () => {
  assertEquals(errorsAfterReplay(at("a", bad), at("a", down)), bad);
  assertEquals(errorsAfterReplay(at("a", bad), at("a", bad)), bad);
  assertEquals(errorsAfterReplay(at("a", bad), at("b", down)), {
    ...down,
    firstError,
  });
  assertEquals(errorsAfterReplay(at("a", down), at("a", bad)), {
    ...bad,
    firstError: "UNAVAILABLE: down",
  });
  const thrown = { errorCode: "UNKNOWN", errorMessage: "price is undefined" };
  assertEquals(errorsAfterReplay(at("a", bad), at("a", thrown)), {
    ...thrown,
    firstError,
  });
  // The message of an unrouted record makes its next replay skip the stage.
  const unrouted = { ...bad, errorMessage: letters.noRoute };
  assertEquals(
    errorsAfterReplay(at("a", unrouted), at("a", down)).errorMessage,
    "down",
  );
});
