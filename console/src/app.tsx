// The frame: navigation, and the page that the address names.
import { render } from "preact";
import "./style.css";
import "./search/search.css";
import { SearchPage } from "./search/page";

function App() {
  return (
    <>
      <header class="frame">
        <span class="brand">Rollway</span>
      </header>
      <SearchPage />
    </>
  );
}

render(<App />, document.getElementById("app") as HTMLElement);
