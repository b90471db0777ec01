/**
 * Rendezvous hashing: a key belongs to the candidate with the highest score for it. If a candidate
 * joins or leaves, only its own keys move. All nodes with the same candidates get the same result.
 */

/** A 32-bit hash of a text, equal on every machine: FNV-1a over UTF-16 units, then mixed. */
export function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    hash = Math.imul(hash ^ (unit & 0xff), 0x01000193);
    hash = Math.imul(hash ^ (unit >>> 8), 0x01000193);
  }
  return mixed(hash);
}

/** A hash of two hashes. Their order matters. */
export function hashPair(a: number, b: number): number {
  return mixed(mixed(a) + Math.imul(b, 0x9e3779b1));
}

/** Spreads every bit of a 32-bit number over all others, like the finalizer of MurmurHash3. */
function mixed(hash: number): number {
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** A candidate for keys, with a hash of its own. */
export interface Candidate {
  readonly hash: number;
}

/**
 * The candidate that a key belongs to. If scores are equal, the earlier candidate wins, so all
 * nodes must pass the candidates in the same order. Undefined if there are no candidates.
 */
export function chooseByRendezvous<C extends Candidate>(
  key: number,
  candidates: readonly C[],
): C | undefined {
  let best: C | undefined;
  let bestScore = -1;
  for (const candidate of candidates) {
    const score = hashPair(key, candidate.hash);
    if (score > bestScore) {
      best = candidate;
      bestScore = score;
    }
  }
  return best;
}

/**
 * The candidate that gets partition `number` of `key`, if partitions are dealt in rounds. In each round,
 * every candidate gets one. So shares differ by one at most, however many partitions there are.
 */
export function dealByRendezvous<C extends Candidate>(
  key: number,
  number: number,
  candidates: readonly C[],
): C | undefined {
  const left = [...candidates];
  for (let at = number - number % left.length; at < number; at++) {
    left.splice(left.indexOf(chooseByRendezvous(hashPair(key, at), left)!), 1);
  }
  return chooseByRendezvous(hashPair(key, number), left);
}
