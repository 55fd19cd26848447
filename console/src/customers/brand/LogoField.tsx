import { Button, FileButton, Group, Image, Input } from "@mantine/core";
import { Upload } from "lucide-react";
import { useState } from "react";
import { t } from "../../i18n";
import { useField } from "../../kit";

const MAX_BYTES = 48 * 1024;
/** Three times the size at which the header shows a logo. */
const LOGO_SIZE = { width: 288, height: 84 };
/** The least with which browsers install a web app. */
const ICON_SIZE = { width: 144, height: 144 };

const WEB = { types: ["image/png", "image/jpeg", "image/webp", "image/svg+xml"], names: t("PNG, JPEG, WebP or SVG") };
const FORMATS = {
  screen: WEB,
  tab: WEB,
  print: { types: ["image/png", "image/jpeg"], names: t("PNG or JPEG") },
};
type Medium = keyof typeof FORMATS;

async function shrink(file: File, medium: Medium): Promise<Blob> {
  const { width, height } = medium === "tab" ? ICON_SIZE : LOGO_SIZE;
  const image = await createImageBitmap(file);
  const scale = Math.min(1, width / image.width, height / image.height);
  const canvas = new OffscreenCanvas(Math.ceil(image.width * scale), Math.ceil(image.height * scale));
  canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: "image/png" });
}

async function toDataUrl(file: File, medium: Medium): Promise<string> {
  const { types, names } = FORMATS[medium];
  if (!types.includes(file.type)) throw new Error(t("Choose a {names} image.", { names }));
  const unreadable = () => Promise.reject(new Error(t("The image could not be read.")));
  const isLarge = file.size > MAX_BYTES && file.type !== "image/svg+xml";
  const image = isLarge ? await shrink(file, medium).catch(unreadable) : file;
  if (image.size > MAX_BYTES) throw new Error(t("The image is larger than 48 KiB. Choose a simpler one."));
  const bytes = new Uint8Array(await image.arrayBuffer());
  return `data:${image.type};base64,${btoa(String.fromCharCode(...bytes))}`;
}

export function LogoField({ name = "logo", medium = "screen" }: { name?: string; medium?: Medium }) {
  const [label, noun] =
    medium === "tab" ? [t("Square icon for the tab and the web app"), t("icon")] : [t("Logo"), t("logo")];
  const { value, error, onChange } = useField<string>(name, { label });
  const [fileError, setFileError] = useState<string>();
  const choose = (file: File | null) => {
    setFileError(undefined);
    if (file) toDataUrl(file, medium).then(onChange, (failure: Error) => setFileError(failure.message));
  };
  return (
    <Input.Wrapper
      label={label}
      labelElement="div"
      description={t("{names}. A large image is scaled down.", { names: FORMATS[medium].names })}
      error={fileError ?? error}
    >
      <Group gap="xs" my={4}>
        {value && medium !== "screen" && (
          <Image src={value} alt={t("The {noun}", { noun })} h={36} w="auto" bg="white" p={2} />
        )}
        {/* The key empties the input, so that a removed file can be chosen again. */}
        <FileButton key={String(Boolean(value))} accept={FORMATS[medium].types.join(",")} onChange={choose}>
          {(props) => (
            <Button {...props} variant="default" leftSection={<Upload size={15} />}>
              {value ? t("Replace {noun}", { noun }) : t("Upload {noun}", { noun })}
            </Button>
          )}
        </FileButton>
        {value && (
          <Button variant="default" onClick={() => onChange(undefined)}>
            {t("Remove {noun}", { noun })}
          </Button>
        )}
      </Group>
    </Input.Wrapper>
  );
}
