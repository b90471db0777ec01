/** A preload of the command. It appends the number of calls that have brought blocks to a sink to the file "blocks". */
import { hasBlocks } from "../../../lib/core/records/blocks/block_wire.ts";

const { postMessage } = MessagePort.prototype;
let calls = 0;

MessagePort.prototype.postMessage = function (...args: [message: never]) {
  const parcels: readonly unknown[][] = Array.isArray(args[0]) ? args[0] : [];
  for (const [, message] of parcels) {
    const { name, request } = Object(message);
    if (name === "write" && hasBlocks(request.bytes)) calls++;
  }
  Reflect.apply(postMessage, this, args);
};

addEventListener(
  "unload",
  () => Deno.writeTextFileSync("blocks", `${calls}\n`, { append: true }),
);
