/** The part of the contract for a sink whose server knows better than the fact `replacesBy`. */

export interface TargetKeys {
  /**
   * Sets the target key, such as `json.id`. It is empty if a late write does no harm, and
   * undefined if that is unknown. A sink with several targets names each. It calls this with each write, so that a
   * failed save is repeated. Never rejects.
   */
  note(parts: readonly string[] | undefined, target?: string): Promise<void>;
}
