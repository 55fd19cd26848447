import { Button, Group, Stepper } from "@mantine/core";
import { useRef, useState } from "react";
import { useGet } from "../../api";
import { lossSentence } from "../../effect/wording";
import { t } from "../../i18n";
import { ConfirmDialog, Loaded, Page, toast, useAction, useLeaveGuard, useNavigate, useParam } from "../../kit";
import type { Deck } from "../decks/rates";
import { DECKS, deckPath } from "../paths";
import { ColumnsStep } from "./ColumnsStep";
import { parsePairs } from "./mapping";
import { PreviewStep } from "./PreviewStep";
import { UploadStep } from "./UploadStep";
import { type ImportJob, sendSheet, useReading } from "./useImport";

const [UPLOAD, COLUMNS, PREVIEW] = [0, 1, 2];

function Wizard({ name, deck }: { name: string; deck: Deck }) {
  const navigate = useNavigate();
  const [step, setStep] = useState(UPLOAD);
  const pairs = parsePairs(deck.import_map ?? []);
  const [job, setJob] = useState<ImportJob>({ deck: name, since: "", pairs, savesMapping: pairs.length > 0 });
  const change = (changes: Partial<ImportJob>) => setJob((before) => ({ ...before, ...changes }));
  const reading = useReading(job, step > UPLOAD);
  const preview = reading.isFetching || reading.isError ? undefined : reading.data?.preview;
  const [isAsking, setAsking] = useState(false);
  const losses = lossSentence(preview?.impact);
  const isDone = useRef(false);
  useLeaveGuard(() => step > UPLOAD && !isDone.current);
  const apply = useAction(() => sendSheet(job, false), {
    onSuccess: ({ rows }) => {
      isDone.current = true;
      toast.success(t("{count, plural, one {# rate} other {# rates}} imported", { count: rows }));
      navigate(deckPath(name));
    },
  });
  const askOrApply = () => (losses ? setAsking(true) : apply.run());
  return (
    <>
      <Stepper active={step} size="xs" wrap={false} allowNextStepsSelect={false} onStepClick={setStep}>
        <Stepper.Step label={t("Upload")} />
        <Stepper.Step label={t("Map columns")} />
        <Stepper.Step label={t("Preview")} />
      </Stepper>
      {step === UPLOAD && <UploadStep job={job} currency={deck.currency} onChange={change} />}
      {step === COLUMNS && (
        <Loaded query={reading.isError ? { ...reading, data: undefined } : reading}>
          {(found) => <ColumnsStep job={job} reading={found} onChange={change} />}
        </Loaded>
      )}
      {step === PREVIEW && preview && <PreviewStep preview={preview} job={job} currency={deck.currency} />}
      <Group justify="flex-end" gap="xs">
        <Button variant="default" onClick={() => (step > UPLOAD ? setStep(step - 1) : navigate(deckPath(name)))}>
          {step > UPLOAD ? t("Back") : t("Cancel")}
        </Button>
        {step === UPLOAD && (
          <Button disabled={!job.upload} onClick={() => setStep(COLUMNS)}>
            {t("Continue")}
          </Button>
        )}
        {step === COLUMNS && (
          <Button disabled={!preview} loading={reading.isFetching} onClick={() => setStep(PREVIEW)}>
            {t("Preview changes")}
          </Button>
        )}
        {step === PREVIEW && (
          <Button disabled={!preview} loading={apply.isPending} onClick={askOrApply}>
            {t("Apply rates")}
          </Button>
        )}
      </Group>
      <ConfirmDialog
        opened={isAsking}
        title={t("Apply these rates?")}
        message={losses}
        confirmLabel={t("Apply rates")}
        onConfirm={() => apply.run()}
        onClose={() => setAsking(false)}
      />
    </>
  );
}

export default function ImportPage() {
  const name = useParam("name");
  const deck = useGet("/v1/rate-decks/{key}", { path: { key: name }, live: false });
  return (
    <Page title={t("Import rate sheet")} breadcrumbs={[DECKS, { label: name, href: deckPath(name) }]} width="narrow">
      <Loaded query={deck}>{(found) => <Wizard name={name} deck={found} />}</Loaded>
    </Page>
  );
}
