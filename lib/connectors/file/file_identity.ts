/**
 * Tells files apart. An identity is a file's number and its time of creation, because the number of a deleted
 * file is soon used again. Cursors and idempotency keys hold this text, so its form must stay.
 *
 *   Linux     812-1700000005000                     never changes
 *   macOS     812-1700000005000                     gzip sets the file's time back, which moves its creation too
 *             812-1700000001000                     is then the same file, so a source keeps the first identity
 *   Windows   11258999068426300-1700000005000+3f…   Deno rounds a number above 2^53, so two neighbors can share
 *             11258999068426300-1700000005000+a0…   number and time; a digest of the path tells them apart
 */
import { thisSystem } from "../../base/platform.ts";
import type { System } from "../../base/systems.ts";
import { digest } from "../shared/contract/digest.ts";

type Info = Pick<Deno.FileInfo, "ino" | "birthtime">;

export function identityOf(
  info: Info,
  path: string,
  system: System = thisSystem,
): string {
  const isRounded = system === "windows" &&
    !Number.isSafeInteger(info.ino ?? 0);
  return isRounded ? `${stampOf(info)}+${digest([path])}` : stampOf(info);
}

/** False if `info` is of another file than the one that was listed as `id`. */
export function hasIdentity(
  info: Info,
  id: string,
  system: System = thisSystem,
): boolean {
  const stamp = stampOf(info);
  return stamp === id || stamp === withoutPath(id) ||
    system === "macos" && isSetBack(id, stamp);
}

/** True if a rename can give the file another identity. Only its content then proves which file it is. */
export function dependsOnPath(id: string): boolean {
  return id.includes("+");
}

/** The part of an identity that no rename changes. */
export function withoutPath(id: string): string {
  return id.split("+", 1)[0]!;
}

/** Zero if the file system does not say it. */
export function createdMsOf(id: string): number {
  return parseInt(id.slice(id.indexOf("-") + 1));
}

/** Gives a listed file the identity under which a source already knows it. */
export type Recognizer = <File extends { readonly id: string }>(
  file: File,
) => File;

export function recognizer(
  known: readonly Iterable<string>[],
  system: System = thisSystem,
): Recognizer {
  if (system !== "macos") return (file) => file;
  const byNumber = Map.groupBy(known.flatMap((ids) => [...ids]), numberOf);
  return (file) => {
    const ids = byNumber.get(numberOf(file.id)) ?? [];
    // Files on two disks can have one number.
    if (ids.includes(file.id)) return file;
    const id = ids.find((id) => isSetBack(id, file.id));
    return id === undefined ? file : { ...file, id };
  };
}

function stampOf({ ino, birthtime }: Info): string {
  return `${ino}-${birthtime?.getTime() ?? 0}`;
}

function numberOf(id: string): string {
  return id.slice(0, id.indexOf("-"));
}

function isSetBack(before: string, now: string): boolean {
  return numberOf(before) === numberOf(now) &&
    createdMsOf(now) < createdMsOf(before);
}
