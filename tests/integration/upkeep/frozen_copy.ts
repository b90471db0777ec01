/** Replaces the table "t", and freezes at its first warning. By then, it has its lock, and has changed the table. */
import { copy } from "../../../mod.ts";

await copy(Deno.args[0]!, Deno.args[1]!, {
  table: "t",
  replace: true,
  onWarning() {
    Deno.stdout.writeSync(new TextEncoder().encode("frozen\n"));
    Deno.kill(Deno.pid, "SIGSTOP");
  },
});
