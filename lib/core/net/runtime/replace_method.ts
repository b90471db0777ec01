/**
 * Replaces a method of an object that serves one call.
 *
 * V8 makes a function among the old objects if the source assigns it straight to a property. There it would keep the
 * whole call until the next full collection. A function that is an argument dies young.
 */
export function replaceMethod<Target, Name extends keyof Target>(
  target: Target,
  name: Name,
  method: Target[Name],
): void {
  target[name] = method;
}
