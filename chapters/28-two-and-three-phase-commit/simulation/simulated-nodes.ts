/**
 * A few machines that speak a small protocol, in a simulation: each with a disk of its own, and letters between them. Any of them can
 * die at any moment of what it does, be cut off, and come back with what it has kept.
 *
 *     const parties = new SimulatedParties({ seed: 7, cast: { w1: (place) => new Coordinator(place), … }, textOf });
 *     await parties.start();
 *     parties.dieAfter('w1', 3);
 */

import type { Party, Surroundings } from '#28-two-and-three-phase-commit/protocol-node.js';
import { Journal } from '#28-two-and-three-phase-commit/simulation/journal.js';
import { Post } from '#28-two-and-three-phase-commit/simulation/message-transport.js';
import { CALM_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { Simulation } from '#simulator/world/simulation.js';

/** Makes who lives on a machine, at its start and after each crash. */
export type MakeParty<Letter, P extends Party<Letter> = Party<Letter>> = (place: Surroundings<Letter, never>) => P;

export interface PartiesOptions<Letter> {
  readonly seed: number;
  /** By the names of their machines. */
  readonly cast: Readonly<Record<string, MakeParty<Letter>>>;
  /** A letter, as people read it: `PREPARE batch=7`. */
  readonly textOf: (letter: Letter) => string;
  /** Default: a calm one. */
  readonly network?: Partial<NetworkConditions>;
}

export type PartyEntry =
  | {
      readonly kind: 'letter';
      readonly atMs: number;
      /** Null: not yet, or never. */
      readonly arrivedMs: number | null;
      readonly from: string;
      readonly to: string;
      readonly text: string;
    }
  | {
      readonly kind: 'disk' | 'crash' | 'restart' | 'partition' | 'heal';
      readonly atMs: number;
      readonly machine: string;
      readonly text: string;
    };

type LetterEntry = Extract<PartyEntry, { kind: 'letter' }>;

interface Numbered<Letter> {
  readonly number: number;
  readonly letter: Letter;
}

const CONNECTING_MS = 10;

export class SimulatedParties<Letter> {
  readonly simulation: Simulation;
  readonly entries: readonly PartyEntry[] = [];
  private readonly options: PartiesOptions<Letter>;
  private readonly parties = new Map<string, Party<Letter>>();
  /** What was done on each machine: letters sent, and entries kept. */
  private readonly actions = new Map<string, string[]>();
  private readonly deaths = new Map<string, number>();
  private readonly away = new Set<string>();
  private readonly letters: LetterEntry[] = [];
  private readonly journals = new Map<string, Journal<never>>();
  private onEntry: (entry: PartyEntry) => void = () => {};

  constructor(options: PartiesOptions<Letter>) {
    this.options = options;
    this.simulation = new Simulation({ seed: options.seed });
    Object.assign(this.simulation.network.conditions, CALM_NETWORK, options.network);
  }

  /** Is told of everything from now on. */
  listen(listener: (entry: PartyEntry) => void): void {
    this.onEntry = listener;
  }

  get names(): readonly string[] {
    return Object.keys(this.options.cast);
  }

  /** Null while its machine is dead. */
  party(name: string): Party<Letter> | null {
    return this.isRunning(name) ? (this.parties.get(name) ?? null) : null;
  }

  isRunning(name: string): boolean {
    return this.simulation.machine(name).isRunning;
  }

  /** All of them. */
  async start(): Promise<void> {
    const posts: Post<Numbered<Letter>>[] = [];
    for (const name of this.names) posts.push(await this.simulation.settle(this.bringUp(name)));
    for (const [index, post] of posts.entries()) post.connect(this.names.toSpliced(index, 1));
    await this.simulation.runFor(CONNECTING_MS);
  }

  crash(name: string): void {
    if (!this.isRunning(name)) return;
    this.simulation.machine(name).crash();
    this.note(name, 'crash', 'loses its power');
  }

  /** Its machine dies as soon as it has done so many things, from its start on. */
  dieAfter(name: string, actionCount: number): void {
    this.deaths.set(name, actionCount);
  }

  /** All that a machine has on its disk by now, oldest first. */
  keptBy(name: string): readonly { readonly kind: string; readonly transaction: string }[] {
    return this.journals.get(name)?.entries ?? [];
  }

  /** What a machine has done, in its order: `sends PREPARE batch=7 to bank1`, `keeps commit`. */
  actionsOf(name: string): readonly string[] {
    return this.actions.get(name) ?? [];
  }

  async restart(name: string): Promise<void> {
    this.deaths.delete(name);
    this.simulation.machine(name).restart();
    this.note(name, 'restart', 'starts again');
    await this.bringUp(name);
  }

  isCutOff(name: string): boolean {
    return this.away.has(name);
  }

  /** These reach each other, and nobody else. */
  cutOff(...names: readonly string[]): void {
    const { network } = this.simulation;
    for (const name of names) {
      this.away.add(name);
      for (const other of this.names) if (!names.includes(other)) network.partition(name, other);
      this.note(name, 'partition', 'is cut off');
    }
  }

  heal(): void {
    this.simulation.network.heal();
    for (const name of this.away) this.note(name, 'heal', 'can be reached again');
    this.away.clear();
  }

  // ------------------------------------------------------------------------------------------ a machine

  private async bringUp(name: string): Promise<Post<Numbered<Letter>>> {
    const make = this.options.cast[name];
    if (make === undefined) throw new Error(`nobody is called ${name}`);
    const { network, disk, clock } = this.simulation.machine(name).world;
    const journal = new Journal<never>(disk);
    this.journals.set(name, journal);
    const post = await Post.open<Numbered<Letter>>(network, name, (from, { number, letter }) => {
      Object.assign(this.letters[number] as LetterEntry, { arrivedMs: this.simulation.nowMs });
      this.parties.get(name)?.receive(from, letter);
    });
    const place: Surroundings<Letter, never> = {
      name,
      clock,
      kept: [...journal.entries],
      send: (to, letter) => {
        if (!this.isRunning(name)) return;
        // What one says to itself needs no post, and nobody sees it.
        if (to === name) return void clock.schedule(0, () => this.parties.get(name)?.receive(name, letter));
        const { textOf } = this.options;
        const { nowMs: atMs } = this.simulation;
        const entry: LetterEntry = { kind: 'letter', atMs, arrivedMs: null, from: name, to, text: textOf(letter) };
        post.send(to, { number: this.letters.push(entry) - 1, letter });
        this.add(entry);
        this.did(name, `sends ${entry.text} to ${to}`);
      },
      keep: async (entry) => {
        await journal.keep(entry);
        const { kind } = entry as { readonly kind: string };
        this.note(name, 'disk', `keeps ${kind}`);
        this.did(name, `keeps ${kind}`);
      },
    };
    this.parties.set(name, make(place));
    return post;
  }

  private did(name: string, action: string): void {
    const actions = [...this.actionsOf(name), action];
    this.actions.set(name, actions);
    if (actions.length === this.deaths.get(name)) this.crash(name);
  }

  private note(machine: string, kind: Exclude<PartyEntry, LetterEntry>['kind'], text: string): void {
    this.add({ kind, atMs: this.simulation.nowMs, machine, text });
  }

  private add(entry: PartyEntry): void {
    (this.entries as PartyEntry[]).push(entry);
    this.onEntry(entry);
  }
}
