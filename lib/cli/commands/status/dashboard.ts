/** The command `dashboard`: it prints a link that logs in once. At a terminal, it also opens the link. */
import { spawn } from "node:child_process";
import { dashboardService } from "../../../../proto/services.ts";
import { Code, ConveyorError, UnansweredError } from "../../../base/errors.ts";
import { processPermits } from "../../../base/permissions.ts";
import { thisSystem } from "../../../base/platform.ts";
import type { Call } from "../../command.ts";

export async function dashboard(
  { session, flags, say, note, isWatched }: Call,
): Promise<void> {
  const url = await newLink(session).catch((error) => {
    throw withNextStep(error, session);
  });
  note("This link logs in one browser, within five minutes:");
  say(url);
  if (isWatched && !flags.isSet("no-open")) openInBrowser(url);
}

async function newLink(session: Call["session"]): Promise<string> {
  const transport = await session.transport();
  try {
    const { createLink } = dashboardService.methods;
    return (await transport.unary(createLink, {})).message.url;
  } finally {
    await transport.close();
  }
}

/** A user can mistake the address of the page for the gRPC address, which the command needs. */
function withNextStep(error: unknown, session: Call["session"]): unknown {
  if (!(error instanceof ConveyorError)) return error;
  const isWebServer = error instanceof UnansweredError &&
    error.httpStatus !== undefined;
  const isDefaultAway = error.code === Code.Unavailable && !session.namesRouter;
  if (!isWebServer && !isDefaultAway) return error;
  return new ConveyorError(
    error.code,
    `${error.message}. Set --router to the router's gRPC address, as in its --listen-addr, and not to the address of the page`,
    { cause: error },
  );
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
