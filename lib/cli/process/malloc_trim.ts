/**
 * Returns the free memory of glibc to the system. The buffers of batches leave holes between small allocations,
 * and glibc keeps their pages.
 */
import { mallocDirectBytes } from "../../base/limits.ts";
import { processPermits } from "../../base/permissions.ts";

/** A server that has grown by this much returns the free memory of glibc. */
const mallocSlackBytes = 2 * 1024 * 1024;

export interface MallocTrim extends Disposable {
  /** Trims if the process has grown, and then returns true. */
  look(rss: number): boolean;
}

/** The parameter M_MMAP_THRESHOLD of `mallopt`. */
const mmapThreshold = -3;

/**
 * Undefined if the system has no glibc, or the process lacks `--allow-ffi`. Once the process has `frugalRss` bytes, each
 * large buffer gets its own pages. They return when the buffer is freed, which costs a twentieth more time.
 */
export function openMallocTrim(frugalRss = Infinity): MallocTrim | undefined {
  if (Deno.build.os !== "linux" || !processPermits.query({ name: "ffi" })) {
    return undefined;
  }
  try {
    const glibc = Deno.dlopen("libc.so.6", {
      malloc_trim: { parameters: ["usize"], result: "i32" },
      mallopt: { parameters: ["i32", "i32"], result: "i32" },
    });
    let leastRss = 0;
    return {
      look(rss) {
        leastRss = Math.min(leastRss, rss);
        if (rss - leastRss < mallocSlackBytes) return false;
        if (rss >= frugalRss) {
          glibc.symbols.mallopt(mmapThreshold, mallocDirectBytes);
        }
        glibc.symbols.malloc_trim(0n);
        leastRss = Deno.memoryUsage().rss;
        return true;
      },
      [Symbol.dispose]: () => glibc.close(),
    };
  } catch {
    return undefined;
  }
}

export function returnFreePages(): void {
  using malloc = openMallocTrim();
  malloc?.look(Deno.memoryUsage().rss);
}
