/** Marks a part of grpc-js as patched, for every copy of this package in the process. False if it had the mark. */
export function markPatched(part: object, patch: string): boolean {
  const mark = Symbol.for(`@conveyor/grpc ${patch}`);
  return !(mark in part) && Reflect.set(part, mark, true);
}
