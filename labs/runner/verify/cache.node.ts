/**
 * Caches successful verifications until one of their inputs changes: the modules that were actually loaded, the lab,
 * the runner or the package versions.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureDir, projectRoot, readText } from '../project.node.js';

interface CacheEntry {
  /** Hashes of files, by their path in the project. */
  readonly files: Readonly<Record<string, string>>;
  readonly value: unknown;
}

export class VerifyCache {
  private readonly path = join(projectRoot, '.scratch', 'labs-verify.json');
  private readonly entries: Record<string, CacheEntry>;
  private readonly hashes = new Map<string, string>();
  private readonly toolchainHash: string;

  /** @param loadExisting false to start with an empty cache */
  constructor(loadExisting: boolean) {
    this.entries =
      loadExisting && existsSync(this.path) ? (JSON.parse(readText(this.path)) as Record<string, CacheEntry>) : {};
    this.toolchainHash = this.hashToolchain();
  }

  /** @param text the verified source, which is part of the key */
  get(name: string, text: string): unknown {
    const entry = this.entries[this.key(name, text)];
    if (entry === undefined) return undefined;
    const isFresh = Object.entries(entry.files).every(([path, hash]) => this.hashOfFile(path) === hash);
    return isFresh ? entry.value : undefined;
  }

  /** @param paths the files that the result depends on, relative to the project root */
  set(name: string, text: string, paths: readonly string[], value: unknown): void {
    const files = Object.fromEntries([...new Set(paths)].sort().map((path) => [path, this.hashOfFile(path)]));
    this.entries[this.key(name, text)] = { files, value };
  }

  save(): void {
    ensureDir(dirname(this.path));
    writeFileSync(this.path, JSON.stringify(this.entries));
  }

  private key(name: string, text: string): string {
    return `${name} ${hashOf(text + this.toolchainHash)}`;
  }

  private hashOfFile(path: string): string {
    let hash = this.hashes.get(path);
    if (hash === undefined) {
      const file = join(projectRoot, path);
      hash = existsSync(file) ? hashOf(readText(file)) : 'missing';
      this.hashes.set(path, hash);
    }
    return hash;
  }

  /** Every result depends on the runner, the packages and the compiler options. */
  private hashToolchain(): string {
    const runner = (readdirSync(join(projectRoot, 'labs/runner'), { recursive: true }) as string[]).filter(
      (name) => name.endsWith('.ts') && !name.endsWith('.test.ts') && !name.startsWith('commands'),
    );
    const paths = [...runner.map((name) => `labs/runner/${name}`), 'package-lock.json', 'tsconfig.json'].sort();
    return hashOf(paths.map((path) => this.hashOfFile(path)).join());
  }
}

const hashOf = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, 24);
