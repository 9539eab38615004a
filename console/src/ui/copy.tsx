import { useState } from "preact/hooks";

export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const [copied, setCopied] = useState(false);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text());
      setCopied(true);
      setTimeout(() => setCopied(false), 1500);
    } catch {
      prompt("Copy this:", text()); // pages on plain HTTP have no clipboard
    }
  };
  return <button onClick={copy}>{copied ? "Copied" : label}</button>;
}
