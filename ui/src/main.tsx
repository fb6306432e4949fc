import "./base.css";
import { render } from "preact";
import { Shell } from "./Shell";

render(<Shell />, document.getElementById("app")!);
