/** A binary of the export `./router` has no drivers. Without this check, its Workers would crash again and again. */
import { Code, ConveyorError } from "../../../base/errors.ts";

export async function requireDrivers(): Promise<void> {
  const mark = new URL("./drivers_mark.ts", import.meta.url);
  await import(mark.href).catch((cause) => {
    throw new ConveyorError(
      Code.FailedPrecondition,
      'This binary has no built-in connectors: import "@conveyor/grpc" in place of "@conveyor/grpc/router"',
      { cause },
    );
  });
}
