/** The command `dashboard`: it prints a link that logs in once. At a terminal, it also opens the link. */
import { spawn } from "node:child_process";
import { dashboardService } from "../../../../proto/services.ts";
import { processPermits } from "../../../base/permissions.ts";
import { thisSystem } from "../../../base/platform.ts";
import type { Call } from "../../command.ts";

export async function dashboard(
  { session, flags, say, note, isWatched }: Call,
): Promise<void> {
  const transport = await session.transport();
  try {
    const { createLink } = dashboardService.methods;
    const { message: { url } } = await transport.unary(createLink, {});
    note("This link logs in one browser, within five minutes:");
    say(url);
    if (isWatched && !flags.isSet("no-open")) openInBrowser(url);
  } finally {
    await transport.close();
  }
}

/** If that fails, the user still has the printed link. */
function openInBrowser(url: string): void {
  const [command, ...words] = thisSystem === "windows"
    ? ["rundll32", "url.dll,FileProtocolHandler"]
    : [thisSystem === "macos" ? "open" : "xdg-open"];
  // These programs also open files and start programs.
  if (!/^https?:\/\//.test(url)) return;
  if (!processPermits.query({ name: "run", command: command! })) return;
  spawn(command!, [...words, url], { stdio: "ignore", detached: true })
    .on("error", () => {})
    .unref();
}
