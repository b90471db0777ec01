/** The limits of `lib/cutover/`. Each comment says what happens at the limit. */

/** Times that `cutover` compares the schemas and mends them. Then it fails with what still differs. */
export const cutoverRoundsMax = 8;
/** `cutover` also gives up after this many rounds in which the target has refused every statement. */
export const cutoverVainRoundsMax = 2;
/** Time for which the source must get no write, before `cutover` begins the switch. */
export const cutoverQuietMs = 2_000;
/** Such times that `cutover` tries, because a server can count a write late. Then it fails. */
export const cutoverQuietTries = 3;
/** Time that `cutover` waits for another run to end, which may have been killed. Then it fails. */
export const cutoverLockMs = 10_000;
