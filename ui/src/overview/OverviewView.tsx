import { Card, Empty } from "../components";

export function OverviewView() {
  return <Card><Empty title="Nothing to show" /></Card>;
}
