/** Drives Debian's Firefox and WebKitGTK through the W3C WebDriver protocol. Playwright works only with its own builds of them. */
import { type ChildProcess, execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { expect, vi } from 'vitest';
import { freePort } from '../../../chapters/runtime/node/free-port.node.js';
import { projectPath } from '../../../tests/harness/project-files.node.js';
import { HANG_TIMEOUT_MS, spawnManaged } from '../../../tests/processes/child-process.node.js';

export const ENGINES = ['Firefox', 'WebKit'] as const;

const RELEASE_KEYS = '\uE000';
const ELEMENT_ID = 'element-6066-11e4-a52e-4f735466cecf';

export class Browser {
  private readonly processes: ChildProcess[] = [];
  private url = '';

  async start(engine: (typeof ENGINES)[number]): Promise<void> {
    const port = await freePort();
    const alwaysMatch = engine === 'Firefox' ? this.startGeckodriver(port) : await this.startWebKitDriver(port);
    const driverUrl = `http://127.0.0.1:${port}`;
    await vi.waitFor(() => send('GET', `${driverUrl}/status`), HANG_TIMEOUT_MS);
    const { sessionId } = await send<{ sessionId: string }>('POST', `${driverUrl}/session`, {
      capabilities: { alwaysMatch },
    });
    this.url = `${driverUrl}/session/${sessionId}`;
    await send('POST', `${this.url}/window/rect`, { width: 1280, height: 900 });
  }

  async stop(): Promise<void> {
    try {
      if (this.url !== '') await send('DELETE', this.url);
    } finally {
      for (const child of this.processes.toReversed()) child.kill();
    }
  }

  async open(url: string): Promise<void> {
    await send('POST', `${this.url}/url`, { url });
    await this.waitFor('html[data-has-hydrated="true"]');
  }

  /** Runs a function in the page. Its arguments and its result must be JSON. */
  evaluate<Args extends unknown[], Result>(run: (...args: Args) => Result, ...args: Args): Promise<Awaited<Result>> {
    return send('POST', `${this.url}/execute/sync`, { script: `return (${run})(...arguments)`, args });
  }

  /** @returns null if there is no such element */
  textOf(selector: string): Promise<string | null> {
    return this.evaluate((css) => document.querySelector(css)?.textContent ?? null, selector);
  }

  /** @returns the element's text */
  async waitFor(selector: string, text = ''): Promise<string> {
    await expect.poll(() => this.textOf(selector), { message: selector }).toEqual(expect.stringContaining(text));
    return (await this.textOf(selector)) ?? '';
  }

  async click(selector: string): Promise<void> {
    await send('POST', `${await this.show(selector)}/click`, {});
  }

  /** @param text `\uE007` is Enter, and `\uE009` holds Control down */
  async type(selector: string, text: string): Promise<void> {
    await send('POST', `${await this.show(selector)}/value`, { text: text + RELEASE_KEYS });
  }

  /** Scrolls to an element. @returns its URL */
  async show(selector: string): Promise<string> {
    await this.waitFor(selector);
    const element = await this.evaluate((css) => {
      document.querySelector(css)?.scrollIntoView({ block: 'center', behavior: 'instant' });
      return document.querySelector(css) as unknown as Record<string, string>;
    }, selector);
    return `${this.url}/element/${element[ELEMENT_ID]}`;
  }

  /** @returns the session's capabilities */
  private startGeckodriver(port: number): object {
    const binary = findProgram('firefox-esr', 'apt-get install firefox-esr');
    const prefix = projectPath('node_modules/.cache/geckodriver');
    const geckodriver = join(prefix, 'bin/geckodriver');
    if (!existsSync(geckodriver)) {
      const micromamba = findProgram('micromamba', "install conda-forge's micromamba, which fetches geckodriver");
      const source = ['--override-channels', '--channel=conda-forge', 'geckodriver'];
      execFileSync(micromamba, ['create', '--yes', '--quiet', '--prefix', prefix, ...source]);
    }
    this.processes.push(spawnManaged(geckodriver, [`--port=${port}`, '--websocket-port=0'], { stdio: 'ignore' }));
    return { 'moz:firefoxOptions': { binary, args: ['-headless'] } };
  }

  /** WebKitGTK has no headless mode, so it gets a virtual screen. @returns the session's capabilities */
  private async startWebKitDriver(port: number): Promise<object> {
    const driver = findProgram('WebKitWebDriver', 'apt-get install webkit2gtk-driver');
    const screenArgs = ['-displayfd', '1', '-screen', '0', '1400x1000x24', '-nolisten', 'tcp'];
    const screen = spawnManaged(findProgram('Xvfb', 'apt-get install xvfb'), screenArgs, {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    this.processes.push(screen);
    const [display] = await once(screen.stdout as Readable, 'data');
    const env = { ...process.env, DISPLAY: `:${Number(display)}`, WEBKIT_DISABLE_COMPOSITING_MODE: '1' };
    this.processes.push(spawnManaged(driver, [`--port=${port}`], { env, stdio: 'ignore' }));
    return {};
  }
}

async function send<Value>(method: string, url: string, body?: object): Promise<Value> {
  const response = await fetch(url, {
    method,
    headers: { 'content-type': 'application/json' },
    body: body && JSON.stringify(body),
  });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`${method} ${url}: ${value.error}: ${value.message}`);
  return value;
}

function findProgram(name: string, hint: string): string {
  const path = spawnSync('which', [name], { encoding: 'utf8' }).stdout?.trim();
  if (!path) throw new Error(`${name} is missing: ${hint}`);
  return path;
}
