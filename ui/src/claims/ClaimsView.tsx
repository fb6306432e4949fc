import { Card, Empty } from "../components";

export function ClaimsView() {
  return <Card><Empty title="Nothing to show" /></Card>;
}
