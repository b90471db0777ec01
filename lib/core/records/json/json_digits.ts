/**
 * Remembers how the numbers of one document were written. A function sees doubles, and a double has
 * no identity. So a returned number is recognized by its value, and then by its place or its name.
 *
 * That is not enough if different decimals are the same double. The places of such numbers get
 * accessors, which show what the function has read and assigned. If doubt remains, writing fails.
 *
 * The process of a function reports each rounding, and a rounded number loses the digits that it was
 * read with.
 */
import { eachNumber } from "./json_reader.ts";
import type { Holder } from "./json_scan.ts";
import { isPrint, isShort, scaleOf, significant } from "./number_text.ts";
import { RoundedNumber, type Rounding } from "./rounded_number.ts";

/** Places that are compared to find where a copied number comes from. With more, that is unknown. */
const comparedHoldersMax = 64;

/** A value that cannot be written as JSON without a loss. The message is the broken rule. */
export class UnwritableValue extends TypeError {
  /** The names that lead to the value. */
  readonly path: (string | number)[] = [];
}

type Name = string | number;

/** A number in the document. */
export interface DocumentNumber {
  readonly holder: Holder;
  readonly name: Name;
  readonly text: string;
}

/** Makes the private fields of a subclass fields of `holder`. */
class Adopting {
  constructor(holder: object) {
    return holder;
  }
}

/**
 * Marks an object with its digits, as a function can return it with a later record. A function cannot
 * see a private field, and a WeakMap would keep each document until a full garbage collection.
 */
class Marked extends Adopting {
  #digits: JsonDigits | undefined;

  static set(holder: object, digits: JsonDigits): void {
    if (!(#digits in holder)) new Marked(holder).#digits = digits;
  }

  static get(holder: object): JsonDigits | undefined {
    return #digits in holder ? holder.#digits : undefined;
  }
}

let isWatching = true;
/** The odd numbers of one record, which a rounding can concern. */
export type Roundable = Map<number, SameDouble[]>;

let latest: Roundable | undefined;

export class JsonDigits {
  /** False until a document has had an odd number. Many functions never see one, and skip this class. */
  static isUsed = false;
  /** The numbers of the record that the function works on now. Undefined if no rounding is reported. */
  static roundable = (): Roundable | undefined => latest;
  readonly #groups = new Map<number | string, SameDouble>();

  /** `odd` are the numbers below `root` that JavaScript prints differently. */
  constructor(root: Holder, odd: readonly DocumentNumber[]) {
    JsonDigits.isUsed = true;
    const groups = this.#groups;
    for (const place of odd) {
      const value = place.holder[place.name] as number;
      let group = groups.get(keyOf(value));
      if (!group) groups.set(keyOf(value), group = new SameDouble(value));
      group.places.push(place);
      Marked.set(place.holder, this);
      // Hides the number from the search below.
      place.holder[place.name] = NaN;
    }
    eachNumber(root, (value, holder, name) => {
      groups.get(value)?.places.push({ holder, name, text: `${value}` });
    });
    for (const group of groups.values()) group.install();
  }

  /** From now on, `round` concerns only the documents that are read later. */
  static beginRounding(): void {
    if (latest?.size !== 0) latest = new Map();
  }

  static get canRound(): boolean {
    return JsonDigits.isUsed && isWatching && !!JsonDigits.roundable()?.size;
  }

  static isRoundable(value: number): boolean {
    return JsonDigits.canRound && JsonDigits.roundable()!.has(value);
  }

  /** Notes that the function has rounded `value`, and that the double has stayed the same. */
  static round(value: number, rounding: Rounding): void {
    JsonDigits.roundable()?.get(value)?.forEach((it) => it.round(rounding));
  }

  /** True if a watched number was replaced, perhaps by an equal double. */
  get isAssigned(): boolean {
    for (const group of this.#groups.values()) {
      if (group.isAssigned) return true;
    }
    return false;
  }

  /** True if `holder` was read with an odd number. */
  static knows(holder: Holder): boolean {
    return Marked.get(holder) !== undefined;
  }

  /** The text for `value` at `holder[name]`. Undefined if the number was not read. */
  static textOf(
    value: number,
    holder: Holder | undefined,
    name: Name,
    current: JsonDigits | undefined,
  ): string | undefined {
    const own = holder && Marked.get(holder);
    const group = (own && own.#groups.get(keyOf(value))) ??
      (current && current.#groups.get(keyOf(value)));
    return group?.textAt(holder, name);
  }

  /** Runs `work`, whose reads are not those of the function. */
  static unwatched<T>(work: () => T): T {
    const before = isWatching;
    isWatching = false;
    try {
      return work();
    } finally {
      isWatching = before;
    }
  }
}

/** All numbers of a document that are one double. */
class SameDouble {
  readonly places: DocumentNumber[] = [];
  isAssigned = false;
  readonly #value: number;
  /** The text of all places. Undefined if they differ. */
  #text: string | undefined;
  #byName: Map<Name, DocumentNumber[]> | undefined;
  #byHolder: Map<Holder, Map<Name, DocumentNumber>> | undefined;
  /** If the places are watched, how often each was read, in the order of the first reads. */
  #reads: Map<DocumentNumber, number> | undefined;
  #rounded: RoundedNumber | undefined;

  constructor(value: number) {
    this.#value = value;
  }

  /** True for a small integer. A function makes such numbers itself, and a count must not become 1.0. */
  get #isCommon(): boolean {
    return Object.is(this.#value | 0, this.#value);
  }

  /** Puts the double at its places, when all are known. */
  install(): void {
    const { places } = this;
    for (const { holder, name } of places) holder[name] = this.#value;
    this.#text = sharedText(places);
    const roundable = JsonDigits.roundable(),
      known = roundable?.get(this.#value);
    if (known) known.push(this);
    else roundable?.set(this.#value, [this]);
    if (!this.#needsWatch) return;
    this.#reads = new Map();
    for (const place of places) this.#watch(place);
  }

  /** True if the double alone does not show which decimal the function means, or rounds. */
  get #needsWatch(): boolean {
    const text = this.#text, value = this.#value;
    if (text !== undefined && !this.#isCommon) {
      const label = labelOf(this.places[0]!.name);
      return text.length > 16 && isShort(value) &&
        (this.places.some(({ name }) => labelOf(name) !== label) ||
          !isPrint(text, value));
    }
    const decimal = significant(
      this.#isCommon ? `${value}` : this.places[0]!.text,
    );
    return !Number.isFinite(value) ||
      this.places.some(({ text }) => significant(text) !== decimal);
  }

  /** Ignores a rounding that removes no digit, or that may be that of another number. */
  round(rounding: Rounding): void {
    const { scale, isDirect } = rounding, value = this.#value;
    const isMeant = ({ text }: DocumentNumber): boolean =>
      this.#reads
        ? this.#reads.size > 0
        : isDirect || isShort(value) && text.length > 16;
    if (!this.places.some((it) => scaleOf(it.text) > scale && isMeant(it))) {
      return;
    }
    if (!this.#rounded) this.#beginRounded();
    this.#rounded!.add(rounding);
  }

  #beginRounded(): void {
    const texts = this.places.map(({ text }) => text);
    this.#rounded = new RoundedNumber(this.#value, texts);
    if (this.#reads) return;
    // The function may put the result into the number's own place, which changes no double.
    for (const place of this.places) {
      const { value, configurable } =
        Object.getOwnPropertyDescriptor(place.holder, place.name) ?? {};
      if (configurable && Object.is(value, this.#value)) this.#watch(place);
    }
  }

  /** True if `holder[name]` has the result of a rounding, and not the number that was read. */
  #isRoundedAt(holder: Holder | undefined, name: Name): boolean {
    const rounded = this.#rounded;
    if (!rounded || !holder) return rounded !== undefined;
    if (this.#placesIn(holder)?.has(name)) {
      const found = Object.getOwnPropertyDescriptor(holder, name)!;
      return !found.get && found.writable!;
    }
    const { places } = this, named = this.#named(name), [place] = named;
    if (!place && rounded.isDouble) return true;
    const mayBeAnother = place && named.length < places.length &&
      rounded.count < places.length;
    if (mayBeAnother && !this.#isReadMost(place)) return false;
    const origin = (place ?? places[0]!).holder;
    return rounded.isAt(holder, name, origin, this.#byHolder!.size);
  }

  /** A spread reads each member once, so a member that is also rounded has more reads. */
  #isReadMost(place: DocumentNumber): boolean {
    const own = this.#reads?.get(place) ?? 0;
    return own > 0 &&
      this.#reads!.values().take(comparedHoldersMax).every((it) => it <= own);
  }

  textAt(holder: Holder | undefined, name: Name): string | undefined {
    if (this.#isRoundedAt(holder, name)) return undefined;
    if (this.#text !== undefined && !(this.#reads && this.#isCommon)) {
      const isRead = !this.#isCommon || !holder ||
        this.places[0]!.name === name || this.#named(name).length > 0;
      return isRead ? this.#text : undefined;
    }
    const own = holder && this.#placesIn(holder)?.get(name);
    if (this.#reads && (own || !this.#rounded?.isDouble)) {
      const isKept = own && Object.getOwnPropertyDescriptor(holder, name)?.get;
      return isKept ? own.text : this.#movedText(this.#reads, holder, name);
    }
    // The texts are the same decimal, so the shortest form is right if the origin is unknown.
    return own?.text ?? (holder && copiedText(this.#named(name), holder));
  }

  /** The text of a watched number at a new place. */
  #movedText(
    reads: Map<DocumentNumber, number>,
    holder: Holder | undefined,
    name: Name,
  ): string | undefined {
    if (reads.size === 0) return undefined;
    if (reads.size > comparedHoldersMax) throw this.#unclear();
    const read = [...reads.keys()];
    const named = read.filter((place) => labelOf(place.name) === labelOf(name));
    const only = sharedText(read);
    if (only && (!this.#isCommon || !holder || named.length > 0)) return only;
    // A spread reads each member once, in the order of the object.
    const isSpread = !this.isAssigned && holder &&
      read.every((place, i) =>
        reads.get(place) === 1 && Object.is(holder[place.name], this.#value) &&
        (i === 0 || follows(place, read[i - 1]!, holder))
      );
    const text = sharedText(named);
    if (isSpread && (text || named.length === 0 && this.#isCommon)) return text;
    throw this.#unclear();
  }

  #unclear(): UnwritableValue {
    const texts = new Set(this.places.map(({ text }) => text.slice(0, 80)));
    const [one, other] = texts.add(`${this.#value}`);
    return new UnwritableValue(
      `could be ${one} or ${other}, which are the same double; leave the number in its place, and change record.json itself`,
    );
  }

  #watch(place: DocumentNumber): void {
    const { holder, name } = place, reads = this.#reads;
    Object.defineProperty(holder, name, {
      get: () => {
        if (isWatching) reads?.set(place, (reads.get(place) ?? 0) + 1);
        return this.#value;
      },
      set: (value) => {
        this.isAssigned = true;
        Object.defineProperty(holder, name, { value, writable: true });
      },
    });
  }

  #named(name: Name): readonly DocumentNumber[] {
    this.#byName ??= Map.groupBy(this.places, (place) => labelOf(place.name));
    return this.#byName.get(labelOf(name)) ?? [];
  }

  #placesIn(holder: Holder): Map<Name, DocumentNumber> | undefined {
    if (!this.#byHolder) {
      const all = this.#byHolder = new Map();
      for (const place of this.places) {
        const members = all.get(place.holder) ?? new Map();
        all.set(place.holder, members.set(place.name, place));
      }
    }
    return this.#byHolder.get(holder);
  }
}

/** The texts that all places of a list share, so that a long list is compared once. */
const sharedTexts = new WeakMap<
  readonly DocumentNumber[],
  string | undefined
>();

/** The text in the object that `copy` was made from. That object has the most equal members. */
function copiedText(
  named: readonly DocumentNumber[],
  copy: Holder,
): string | undefined {
  if (named.length > comparedHoldersMax) {
    if (!sharedTexts.has(named)) sharedTexts.set(named, sharedText(named));
    return sharedTexts.get(named);
  }
  const text = sharedText(named);
  if (text !== undefined || named.length === 0 || Array.isArray(copy)) {
    return text;
  }
  const names = Object.keys(copy);
  const scores = named.map(({ holder }) =>
    names.filter((name) => holder[name] === copy[name]).length
  );
  const best = Math.max(...scores);
  return sharedText(named.filter((_, i) => scores[i] === best));
}

function sharedText(places: readonly DocumentNumber[]): string | undefined {
  const first = places[0]?.text;
  return places.every(({ text }) => text === first) ? first : undefined;
}

/** True if two members of one object have this order, there and in its `copy`. */
function follows(
  place: DocumentNumber,
  before: DocumentNumber,
  copy: Holder,
): boolean {
  return place.holder === before.holder &&
    [place.holder, copy].map(Object.keys).every((names) =>
      names.indexOf(`${place.name}`) > names.indexOf(`${before.name}`)
    );
}

/** The elements of arrays move easily, so they all have the same label. */
function labelOf(name: Name): Name {
  return typeof name === "number" ? 0 : name;
}

/** A Map takes -0 for 0. */
function keyOf(value: number): number | string {
  return Object.is(value, -0) ? "-0" : value;
}
