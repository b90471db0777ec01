import { signalled } from "../fixtures/process/signalled.ts";

/** Runs `deno` on this terminal, and returns its exit code. It gets the signals that stop a program. */
export async function runDeno(args: string[]): Promise<number> {
  const child = new Deno.Command(Deno.execPath(), { args }).spawn();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => signalled(child, signal));
  }
  return (await child.status).code;
}
