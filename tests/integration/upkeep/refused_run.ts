/** A run with refused rows leaves them in a file of the current folder. */
import { assert, assertRejects } from "@std/assert";

/** Expects refused rows, and removes their file. */
export async function assertRefusesRows(
  run: Promise<unknown>,
  reason = "",
): Promise<void> {
  const { message } = await assertRejects(() => run, Error, reason);
  const [, file] = /kept in (\S+\.jsonl)/.exec(message) ?? [];
  assert(file, message);
  await Deno.remove(file);
}
