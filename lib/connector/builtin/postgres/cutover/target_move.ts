/** The calls of a `Move` that only ask the target, and so are the same for each source. */
import type { MirrorLedger, MoveEnd, Note, Obstacle } from "../../../move.ts";
import type { SinkOptions } from "../definition.ts";
import { Notes } from "./notes.ts";
import { TargetSide } from "./target_side.ts";
import { TargetSwitch } from "./target_switch.ts";

export abstract class TargetMove {
  protected readonly target: TargetSide;
  protected readonly switch: TargetSwitch;

  constructor({ options, stage }: MoveEnd<SinkOptions>) {
    this.target = new TargetSide(options, stage);
    this.switch = new TargetSwitch(this.target);
  }

  async lock(): Promise<string | undefined> {
    const pid = await this.target.answer(this.target.lock());
    return pid === undefined
      ? pid
      : `another cutover (PID ${pid} at the target)`;
  }

  note(name: string): Promise<string | undefined> {
    return new Notes(this.target).note(name);
  }

  keepNote(note: Note): Promise<void> {
    return new Notes(this.target).keepNote(note);
  }

  ledger(): Promise<MirrorLedger> {
    return new Notes(this.target).ledger();
  }

  unseal(): Promise<void> {
    return this.switch.unseal();
  }

  unvalidated(): Promise<readonly string[]> {
    return this.switch.unvalidated();
  }

  validate(key: string): Promise<Obstacle | undefined> {
    return this.switch.validate(key);
  }

  finish(): Promise<void> {
    return this.target.answer(this.target.finish());
  }
}
