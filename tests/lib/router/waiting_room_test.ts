import { assertThrows } from "@std/assert";
import { WaitingRoom } from "../../../lib/router/handlers/source/events/waiting_room.ts";

const mib = 2 ** 20;

Deno.test("WaitingRoom lets small calls of a further source wait beside stuck sources, up to its floor", () => {
  const room = new WaitingRoom();
  const fill = (sourceId: string, bytes: number) =>
    assertThrows(
      () => {
        for (let n = 0; n < 1_000; n++) room.enter(sourceId, bytes);
      },
      Error,
      "too many wait",
    );
  for (let n = 0; n < 20; n++) fill(`stuck${n}`, mib);
  for (let n = 0; n < 20; n++) room.enter("shop", 1_000);
  fill("shop", 10_000);
});
