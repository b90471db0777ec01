/**
 * When the first buffer of a thread moves, V8 discards all compiled code that reads bytes. Under load, compiling it again
 * delays records and takes 40 MiB for a moment. A module that moves buffers calls this as it loads, when nothing is compiled.
 */
export function moveFirstBuffer(): void {
  // V8 does not count a buffer that has no view, or only one typed array.
  new DataView(new ArrayBuffer(1)).buffer.transfer();
}
