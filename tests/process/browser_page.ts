/**
 * A page in a real browser, used as a person uses it: by the words on its controls.
 *
 * @module
 */

import { startBrowser } from "./browser.ts";
import { DevTools } from "./devtools.ts";
import type { Program } from "../../tools/harness/program.ts";
import { until } from "../../tools/harness/until.ts";

/** The screen and the preferences of a reader. */
export interface Screen {
  readonly width: number;
  readonly height?: number;
  readonly colorScheme?: "light" | "dark";
  readonly isMotionReduced?: boolean;
}

const KEY_CODES = {
  Tab: 9,
  Enter: 13,
  Escape: 27,
  " ": 32,
  End: 35,
  Home: 36,
  ArrowLeft: 37,
  ArrowUp: 38,
  ArrowRight: 39,
  ArrowDown: 40,
} as const;

/** One page of a browser of its own. */
export class BrowserPage implements AsyncDisposable {
  /** Uncaught errors and violations of the content security policy so far. */
  readonly errors: string[] = [];
  readonly #browser: Program;
  readonly #profile: string;
  readonly #devTools: DevTools;

  private constructor(browser: Program, profile: string, devTools: DevTools) {
    this.#browser = browser;
    this.#profile = profile;
    this.#devTools = devTools;
    devTools.on("Runtime.exceptionThrown", (thrown) => this.errors.push(JSON.stringify(thrown)));
    devTools.on<{ entry: { source: string; text: string } }>("Log.entryAdded", ({ entry }) => {
      if (entry.source === "security") this.errors.push(entry.text);
    });
  }

  static async open(url: string): Promise<BrowserPage> {
    const profile = await Deno.makeTempDir();
    const browser = startBrowser(url, profile);
    const [document = url] = url.split("#");
    const address = await until("the browser to show the page", async () => {
      const [port] = (await Deno.readTextFile(`${profile}/DevToolsActivePort`)).split("\n");
      const targets: { url: string; webSocketDebuggerUrl: string }[] =
        await (await fetch(`http://127.0.0.1:${port}/json`)).json();
      return targets.find((target) => target.url.startsWith(document))?.webSocketDebuggerUrl;
    });
    const page = new BrowserPage(browser, profile, await DevTools.connect(address));
    await Promise.all([page.call("Runtime.enable"), page.call("Log.enable")]);
    return page;
  }

  /** Loads a URL as a new document, also if only its fragment differs. */
  async goto(url: string): Promise<void> {
    await this.call("Page.navigate", { url: "about:blank" });
    await this.call("Page.navigate", { url });
    await this.waitFor(`location.href !== "about:blank" && document.readyState === "complete"`);
  }

  /** The text of an element as it is shown. */
  async textOf(selector: string): Promise<string> {
    return await this.evaluate(`document.querySelector(${JSON.stringify(selector)}).innerText`);
  }

  /** Waits until the text of an element matches, and returns the match. */
  shows(selector: string, pattern: RegExp): Promise<RegExpExecArray> {
    return until(`${selector} to show ${pattern}`, async () => {
      const text = await this.textOf(selector);
      const match = pattern.exec(text);
      if (match === null) throw new Error(`Cannot find the text: The element shows ${text}`);
      return match;
    });
  }

  /** Waits until an expression is truthy. */
  async waitFor(expression: string): Promise<void> {
    await until(expression, () => this.evaluate<boolean>(`Boolean(${expression})`));
  }

  /** Returns whether a visible, enabled control has this text, label or `aria-label`. */
  offers(name: string): Promise<boolean> {
    return this.evaluate(`${control(name)} !== undefined`);
  }

  /** Waits for the control with this name, and clicks it. */
  click(name: string): Promise<void> {
    return this.#use(name, "it.click()");
  }

  /** Waits for the field with this name, and replaces its value. */
  fill(name: string, value: string): Promise<void> {
    return this.#use(
      name,
      `it.value = ${JSON.stringify(value)};
      for (const type of ["input", "change"]) it.dispatchEvent(new Event(type, { bubbles: true }))`,
    );
  }

  /** Presses and releases a key. */
  async press(key: keyof typeof KEY_CODES): Promise<void> {
    const event = { key, windowsVirtualKeyCode: KEY_CODES[key] };
    const text = key === "Enter" ? "\r" : key === " " ? key : "";
    await this.call("Input.dispatchKeyEvent", { ...event, type: "keyDown", text });
    await this.call("Input.dispatchKeyEvent", { ...event, type: "keyUp" });
  }

  /** Shows the page on another screen. */
  async emulate(screen: Screen): Promise<void> {
    const { width, height = 900, colorScheme = "light", isMotionReduced = false } = screen;
    const metrics = { width, height, deviceScaleFactor: 1, mobile: false };
    await this.call("Emulation.setDeviceMetricsOverride", metrics);
    await this.call("Emulation.setEmulatedMedia", {
      features: [
        { name: "prefers-color-scheme", value: colorScheme },
        { name: "prefers-reduced-motion", value: isMotionReduced ? "reduce" : "no-preference" },
      ],
    });
  }

  /** Returns a PNG of the whole page. */
  async screenshot(): Promise<Uint8Array> {
    const { data } = await this.call<{ data: string }>("Page.captureScreenshot", {
      captureBeyondViewport: true,
    });
    return Uint8Array.fromBase64(data);
  }

  /** Evaluates an expression in the page and returns its value; awaits a promise. */
  async evaluate<T>(expression: string): Promise<T> {
    const { result, exceptionDetails } = await this.call<{
      readonly result: { readonly value: T };
      readonly exceptionDetails?: unknown;
    }>("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true });
    if (exceptionDetails === undefined) return result.value;
    const shown = expression.slice(0, 100);
    throw new Error(`Cannot evaluate ${shown}: ${JSON.stringify(exceptionDetails)}`);
  }

  /** Calls a method of the browser's DevTools protocol. */
  call<T>(method: string, params: Readonly<Record<string, unknown>> = {}): Promise<T> {
    return this.#devTools.call(method, params);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.kill();
    await this.#devTools.closed;
    await Deno.remove(this.#profile, { recursive: true });
  }

  async #use(name: string, statements: string): Promise<void> {
    const use = `((it) => { it.focus(); ${statements}; return true; })(${control(name)})`;
    await until(`the control "${name}"`, () => this.evaluate<boolean>(use));
  }
}

/** Returns the expression that finds a control. A modal dialog hides the controls behind it. */
function control(name: string): string {
  return `[...(document.querySelector("dialog:modal") ?? document)
    .querySelectorAll("a, button, input, select, summary, textarea")]
    .find((it) => it.checkVisibility() && !it.matches(":disabled") &&
      (it.ariaLabel ?? (it.labels?.[0] ?? it).innerText).trim() === ${JSON.stringify(name)})`;
}
