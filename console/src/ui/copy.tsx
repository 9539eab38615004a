// Ways to take something out of the page, unchanged.
import { useState } from "preact/hooks";

const SAID_MS = 1500;
const DOWNLOAD_MS = 60000;

/** Pages on plain HTTP have no navigator.clipboard. */
function copyByEvent(text: string) {
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const isCopied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  return isCopied;
}

/** `name` is for who cannot see what the button stands beside. */
export function CopyButton(props: { label: string; name?: string; text: () => string }) {
  const [said, setSaid] = useState("");
  const copy = async () => {
    const text = props.text();
    try {
      await navigator.clipboard.writeText(text);
      setSaid("Copied");
    } catch {
      setSaid(copyByEvent(text) ? "Copied" : "Not copied");
    }
    setTimeout(() => setSaid(""), SAID_MS);
  };
  return (
    <button aria-label={said ? undefined : props.name} onClick={copy}>
      {said || props.label}
    </button>
  );
}

export function download(file: string, content: BlobPart) {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}
