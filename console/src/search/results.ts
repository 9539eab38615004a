// Runs a search and keeps what it has found.
import { useEffect, useState } from "preact/hooks";
import { type Cost, type Group, type Message, type Params, Refusal, type Row, stream } from "./api";

export const ROWS_MAX = 100000;
const PAINT_MS = 60;
const RECONNECT_MS = 1000;
const TURN_MS = 300;
/** With more in a turn, a pause might let the search fall behind. */
const BUSY_ROWS = 500;

export interface Results {
  state: "running" | "done" | "stopped" | "failed" | "live" | "reconnecting";
  rows: Row[];
  groups: Group[];
  /** How many rows a live search has put on top so far. */
  prepended: number;
  cost?: Cost;
  error?: string;
  /** Comes with an empty answer to what may be a query of another system. */
  advice?: string;
  /** Why the answer may lack lines. */
  warning?: string;
}

const nothing = (): Results => ({ state: "running", rows: [], groups: [], prepended: 0 });

class Search {
  private readonly results = nothing();
  private readonly controller = new AbortController();
  private unconfirmed: Row[] = [];
  private fresh: Row[] = [];
  private position = "";
  private timer = 0;

  constructor(
    private readonly params: Params,
    private readonly show: (results: Results) => void,
  ) {}

  async run() {
    const { signal } = this.controller;
    do {
      let pauseMs = RECONNECT_MS;
      try {
        pauseMs = await this.takeTurn();
      } catch (error) {
        if (!signal.aborted) this.fail(error as Error);
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    } while (["live", "reconnecting"].includes(this.results.state) && !signal.aborted);
  }

  /**
   * A browser has six connections for all of its tabs, so a live search gives its own up soon, and
   * resumes from its position. Returns how long to wait before that.
   */
  private async takeTurn(): Promise<number> {
    const params = this.position ? { ...this.params, position: this.position } : this.params;
    const turn = new AbortController();
    const end = () => turn.abort();
    let [timer, rows] = [0, 0];
    this.unconfirmed = [];
    this.controller.signal.addEventListener("abort", end);
    try {
      await stream(params, turn.signal, (message) => {
        this.take(message);
        rows += +(message.type === "record");
        if (message.type === "position") timer ||= window.setTimeout(end, TURN_MS);
      });
    } catch (error) {
      if (!turn.signal.aborted) throw error;
    } finally {
      clearTimeout(timer);
      this.controller.signal.removeEventListener("abort", end);
    }
    return rows > BUSY_ROWS ? 0 : RECONNECT_MS;
  }

  stop() {
    if (this.results.state !== "running") return;
    this.results.state = "stopped";
    this.paint();
    this.close();
  }

  close() {
    this.controller.abort();
  }

  private fail(error: Error) {
    this.results.state =
      this.params.follow && !(error instanceof Refusal) ? "reconnecting" : "failed";
    this.results.error =
      error instanceof TypeError ? "The broker can not be reached." : error.message;
    this.paint();
  }

  // A live row counts once a position follows it; a resumed stream sends the others again.
  private take(message: Message) {
    if (message.type === "record") {
      (this.params.follow ? this.unconfirmed : this.results.rows).push(message);
    } else if (message.type === "position") {
      for (const row of this.unconfirmed.splice(0)) this.fresh.push(row);
      this.position = message.position;
      this.results.state = "live";
      this.results.advice = this.results.rows.length ? undefined : message.advice;
      this.results.warning = message.warning;
    } else if (message.type === "group") {
      this.results.groups.push(message);
    } else if (message.type === "progress" || message.type === "end") {
      this.results.cost = message;
      this.results.advice = message.advice;
      this.results.warning = message.warning;
      if (message.type === "end") this.results.state = "done";
    }
    this.timer ||= window.setTimeout(() => this.paint(), PAINT_MS);
  }

  private paint() {
    const { results } = this;
    this.timer = 0;
    results.prepended += this.fresh.length;
    results.rows = this.fresh.splice(0).reverse().concat(results.rows).slice(0, ROWS_MAX);
    if (!this.controller.signal.aborted) this.show({ ...results, rows: [...results.rows] });
  }
}

/** Searches whenever `params` or `run` change. Old results stay until the first new ones come. */
export function useResults(params: Params | undefined, run = 0) {
  const [results, setResults] = useState(nothing);
  useEffect(() => {
    if (!params) return setResults(nothing());
    const search = new Search(params, setResults);
    const stop = () => search.stop();
    setResults((old) => ({ ...old, state: "running" }));
    stops.addEventListener("stop", stop);
    void search.run();
    return () => {
      stops.removeEventListener("stop", stop);
      search.close();
    };
  }, [JSON.stringify(params), run]);
  return results;
}

const stops = new EventTarget();

/** Stops every running search of the page; the broker stops its work when they disconnect. */
export const stopSearches = () => stops.dispatchEvent(new Event("stop"));
