/** The side of a Deno that Node.js has started. */
import { permittedVariable } from "../../base/permissions.ts";

/** Holds the id of the Node.js process that waits for this one. */
export const launcherVariable = "CONVEYOR_LAUNCHER_PID";
const launcherCheckMs = 500;

/** Sends this process SIGTERM if its launcher is killed, so that it frees its ports and files. */
export async function endWithLauncher(): Promise<void> {
  const launcher = permittedVariable(launcherVariable);
  if (launcher === undefined) return;
  const { default: process } = await import("node:process");
  const timer = setInterval(() => {
    if (`${process.ppid}` === launcher) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, launcherCheckMs).unref();
}
