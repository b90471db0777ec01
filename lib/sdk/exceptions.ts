/**
 * Shows where the code of a service has thrown. The service's log gets the stack. The text of an error that the runtime
 * throws for a bug, such as a TypeError, gets the first frame, because problems and dead letters show only that text:
 *
 *   Cannot read properties of undefined (reading 'name'), at gateOf (gates.ts:2)
 */
import { systemClock } from "../base/clock.ts";
import { ConveyorError, isOfProgram, messageOf } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { isOutOfFiles, isOutOfFilesError } from "../base/open_files.ts";
import { blamesRecord, reasonToWait } from "../base/thrown_errors.ts";
import { heldBack } from "./record_order.ts";

/** Within this time, further exceptions from one place are not logged. */
const exceptionLogMs = 60_000;

const bugTypes = [TypeError, ReferenceError, RangeError, SyntaxError];
const framePattern = /^\s+at (?:async )?(?:(.+?) \()?(.+):(\d+):\d+\)?$/;
const runtimePattern = /^(ext|node):/;
const libraryPattern = /[/\\](node_modules|registry\.npmjs\.org|jsr\.io)[/\\]/;

interface Frame {
  readonly name: string | undefined;
  readonly file: string;
  readonly line: string;
}

/** Returns the text for the result of a record. */
export type DescribeError = (thrown: unknown) => string;

/** When each place of the last minute was logged. */
const loggedAtMs = new Map<string, number>();

/** Logs an exception, unless the code has thrown it on purpose. */
export const describeException: DescribeError = (thrown) => {
  const message = messageOf(thrown);
  if (!(thrown instanceof Error) || isOnPurpose(thrown)) return message;
  const frames = framesOf(thrown);
  const frame = frames.find(({ file }) => !libraryPattern.test(file)) ??
    frames[0];
  if (isDue(frame ? `${frame.file}:${frame.line}` : "")) {
    log.error("The service's code has thrown", { error: thrown });
  }
  // The kit's own errors say what is wrong, and their stack has none of the service's code.
  const isBug = bugTypes.some((type) => thrown instanceof type) &&
    !isOfKit(frames[0]);
  return frame && isBug ? `${message}, at ${frameText(frame)}` : message;
};

function isOnPurpose(error: Error): boolean {
  return error === heldBack ||
    error instanceof ConveyorError && !isOfProgram(error) ||
    blamesRecord(error) || reasonToWait(error) !== undefined;
}

/** The kit's folder, or its bundle. A stack tells it, because a bundle for CommonJS has no URL. */
let kitFiles: string | undefined;

function isOfKit(frame: Frame | undefined): boolean {
  kitFiles ??= framesOf(new Error())[0]?.file.replace(/exceptions\.[jt]s$/, "");
  return kitFiles !== undefined && frame?.file.startsWith(kitFiles) === true;
}

function framesOf(error: Error): Frame[] {
  // Deno opens source files to write a stack, and panics if it cannot.
  if (isOutOfFilesError(error) || isOutOfFiles()) return [];
  // The message can quote another stack.
  const lines = String(error.stack).replace(messageOf(error), "").split("\n");
  return lines.flatMap((text) => {
    const [, name, file, line] = framePattern.exec(text) ?? [];
    return file && line && !runtimePattern.test(file)
      ? [{ name, file, line }]
      : [];
  });
}

function frameText({ name, file, line }: Frame): string {
  const place = `${file.split(/[/\\]/).at(-1)}:${line}`;
  return name ? `${name} (${place})` : place;
}

function isDue(place: string): boolean {
  const nowMs = systemClock.monotonicMs();
  for (const [each, atMs] of loggedAtMs) {
    if (nowMs - atMs >= exceptionLogMs) loggedAtMs.delete(each);
  }
  if (loggedAtMs.has(place)) return false;
  loggedAtMs.set(place, nowMs);
  return true;
}
