import { Card, Empty } from "../components";

export function KeysView() {
  return <Card><Empty title="Nothing to show" /></Card>;
}
