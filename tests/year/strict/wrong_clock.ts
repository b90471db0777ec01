/** Sets the wall clock of real processes ahead in all their threads, with a library that Linux loads. It needs `cc`. */
import { assert } from "@std/assert";

/** V8 reads the wall clock with this function. It is a month ahead while the file that AHEAD_WHILE names exists. */
const source = `#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

int gettimeofday(struct timeval *result, void *zone) {
  const char *flag = getenv("AHEAD_WHILE");
  long ahead = flag && access(flag, F_OK) == 0 ? 30L * 24 * 3600 : 0;
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *result = (struct timeval){ now.tv_sec + ahead, now.tv_nsec / 1000 };
  return 0;
}
`;

export class WrongClock {
  /** The variables for a process with this clock. */
  readonly env: Record<string, string>;
  readonly #flag: string;

  constructor(folder: string) {
    Deno.writeTextFileSync(`${folder}/clock.c`, source);
    const args = ["-fPIC", "-shared", "-o", "clock.so", "clock.c"];
    const built = new Deno.Command("cc", { args, cwd: folder }).outputSync();
    assert(built.success, new TextDecoder().decode(built.stderr));
    this.#flag = `${folder}/ahead`;
    this.env = { LD_PRELOAD: `${folder}/clock.so`, AHEAD_WHILE: this.#flag };
  }

  async aheadDuring(work: () => Promise<void>): Promise<void> {
    Deno.writeTextFileSync(this.#flag, "");
    await work().finally(() => Deno.removeSync(this.#flag));
  }
}
