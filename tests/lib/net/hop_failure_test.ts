import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../lib/base/errors.ts";
import { noAnswerOfHop } from "../../../lib/net/hop_failure.ts";

Deno.test("UNAVAILABLE from a hop is an outage, and no lost connection", () => {
  const errors = [
    new ConveyorError(Code.Unavailable, "no healthy upstream"),
    new ConveyorError(Code.Unavailable, "the server is stopping"),
    new ConveyorError(Code.Internal, "no healthy upstream"),
    new UnansweredError("lost", Code.Unavailable, "the connection was lost"),
    new UnansweredError("refused", Code.Unavailable, "Stream refused"),
  ];
  assertEquals(
    errors.map(noAnswerOfHop),
    ["unsent", "proxy", "lost", "lost", "refused"],
  );
});
