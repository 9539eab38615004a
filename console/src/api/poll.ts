// Keeps an answer fresh while its page is in sight.
import { createContext } from "preact";
import { useContext, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { call, type Failure, failureOf, type Method } from "./call";
import type { Answers, Cluster } from "./types";

const PATIENCE_MS = 20000;
/** Asking again would fill the broker's log without end. */
const REFUSALS = ["unauthenticated", "permission_denied"];
const SAMPLES_MAX = 150;

/** After a failure, `answer` is the last one that came. */
export interface Polled<T> {
  answer?: T;
  failure?: Failure;
}

const wakes = new EventTarget();

/** Asks everything again now, as after a change. */
export const refresh = () => wakes.dispatchEvent(new Event("wake"));

document.addEventListener("visibilitychange", refresh);

/**
 * `id` changes with what `read` asks for; with null for `read`, nothing is asked. `pause` is given
 * how long the last call took, and says how long to wait before the next.
 */
export function usePolled<T>(
  id: string,
  read: ((signal: AbortSignal) => Promise<T>) | null,
  pause = (tookMs: number) => Math.max(2000, 4 * tookMs),
): Polled<T> {
  const [state, setState] = useState<Polled<T> & { id: string }>({ id });
  const pauseNow = useRef(pause);
  pauseNow.current = pause;
  useEffect(() => {
    if (!read) return;
    let timer = 0;
    let latest = new AbortController();
    const stop = () => {
      clearTimeout(timer);
      latest.abort();
    };
    const ask = async () => {
      stop();
      const own = (latest = new AbortController());
      const began = performance.now();
      timer = window.setTimeout(() => own.abort("late"), PATIENCE_MS);
      const news = await read(own.signal).then(
        (answer) => ({ answer, failure: undefined }),
        (error) => ({ failure: failureOf(error) }),
      );
      if (own !== latest || (own.signal.aborted && own.signal.reason !== "late")) return;
      clearTimeout(timer);
      setState((old) => ({ ...(old.id === id && old), ...news, id }));
      if (!document.hidden && !REFUSALS.includes(news.failure?.code ?? ""))
        timer = window.setTimeout(ask, pauseNow.current(performance.now() - began));
    };
    void ask();
    wakes.addEventListener("wake", ask);
    return () => {
      wakes.removeEventListener("wake", ask);
      stop();
    };
  }, [id]);
  return state.id === id ? state : {};
}

/** The same for a call. With null for a request, nothing is asked. */
export const usePoll = <M extends Method>(
  method: M,
  request: object | null = {},
  pause?: (tookMs: number) => number,
): Polled<Answers[M]> =>
  usePolled(
    method + JSON.stringify(request),
    request && ((signal) => call(method, request, signal)),
    pause,
  );

export interface Sample<T> {
  at: number;
  value: T;
}

/** What `pick` has made of the last answers, the oldest first. */
export function useSamples<A, T>(answer: A | undefined, pick: (a: A) => T, most = SAMPLES_MAX) {
  const kept = useRef<Sample<T>[]>([]);
  return useMemo(() => {
    if (answer) kept.current = [...kept.current, { at: Date.now(), value: pick(answer) }];
    return (kept.current = kept.current.slice(-most));
  }, [answer]);
}

/** The frame asks for the cluster, and every page may look at it. */
export const ClusterContext = createContext<Polled<Cluster>>({});

export const useCluster = () => useContext(ClusterContext);
