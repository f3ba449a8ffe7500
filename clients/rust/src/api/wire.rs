//! Converts the fields of the typed API, such as `Duration` and `Json`, to those of the prost messages on the wire, and back.

use std::time::{Duration, SystemTime};

use super::Json;
use crate::Error;
use crate::client::{epoch_millis, millis, time_of};

pub(super) trait IntoWire<W> {
    fn into_wire(self) -> Result<W, Error>;
}

pub(super) trait FromWire<W> {
    fn from_wire(wire: W) -> Self;
}

impl<W, T: IntoWire<W>> IntoWire<Option<W>> for Option<T> {
    fn into_wire(self) -> Result<Option<W>, Error> {
        self.map(T::into_wire).transpose()
    }
}

impl<W, T: FromWire<W>> FromWire<Option<W>> for Option<T> {
    fn from_wire(wire: Option<W>) -> Self {
        wire.map(T::from_wire)
    }
}

impl<W, T: IntoWire<W>> IntoWire<Vec<W>> for Vec<T> {
    fn into_wire(self) -> Result<Vec<W>, Error> {
        self.into_iter().map(T::into_wire).collect()
    }
}

impl<W, T: FromWire<W>> FromWire<Vec<W>> for Vec<T> {
    fn from_wire(wire: Vec<W>) -> Self {
        wire.into_iter().map(T::from_wire).collect()
    }
}

impl<W: TryFrom<i64>> IntoWire<W> for Duration {
    fn into_wire(self) -> Result<W, Error> {
        millis(self).try_into().map_err(|_| Error::invalid(format!("expected a duration of up to 24 days, but got {self:?}")))
    }
}

impl<W: TryInto<u64>> FromWire<W> for Duration {
    fn from_wire(wire: W) -> Self {
        Self::from_millis(wire.try_into().unwrap_or(0))
    }
}

impl IntoWire<i64> for SystemTime {
    fn into_wire(self) -> Result<i64, Error> {
        Ok(epoch_millis(self))
    }
}

impl FromWire<i64> for SystemTime {
    fn from_wire(wire: i64) -> Self {
        time_of(wire)
    }
}

impl IntoWire<String> for Json {
    fn into_wire(self) -> Result<String, Error> {
        self.text()?;
        Ok(self.text)
    }
}

impl FromWire<String> for Json {
    fn from_wire(text: String) -> Self {
        Self { text, ..Self::default() }
    }
}

pub(super) fn one_of<W>(names: &str, members: impl IntoIterator<Item = Option<W>>) -> Result<Option<W>, Error> {
    let mut given = members.into_iter().flatten();
    match (given.next(), given.next()) {
        (only, None) => Ok(only),
        _ => Err(Error::invalid(format!("expected at most one of {names}, but got several"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{EnqueueJobRequest, GetResultRequest, JobOptions, ScheduleSettings};
    use crate::contract::millrace::v1;

    fn ends(options: Option<v1::JobOptions>) -> Option<(Option<bool>, Option<i32>)> {
        options.map(|options| (options.fail_when_exhausted, options.edition))
    }

    #[test]
    fn a_run_fails_by_default_and_an_explicit_incident_stays() {
        let sent = |request: EnqueueJobRequest| ends(request.into_wire().unwrap().options);
        let incident = JobOptions::new().fail_when_exhausted(false);
        assert_eq!(sent(EnqueueJobRequest::new("mail")), Some((Some(true), Some(2027))));
        assert_eq!(sent(EnqueueJobRequest::new("mail").options(incident)), Some((Some(false), Some(2027))));
        assert_eq!(GetResultRequest::new(7).into_wire().unwrap().accepts_failed, Some(true));
    }

    #[test]
    fn only_the_schedule_of_a_job_gets_the_defaults_and_a_stored_one_keeps_its_incident() {
        let sent = |settings: ScheduleSettings| ends(settings.into_wire().unwrap().job_options);
        assert_eq!(sent(ScheduleSettings::new().job_type("mail")), Some((Some(true), Some(2027))));
        assert_eq!(sent(ScheduleSettings::new().process_id("order")), None);
        let stored = v1::ScheduleSettings { job_type: "mail".to_owned(), ..Default::default() };
        assert_eq!(sent(ScheduleSettings::from_wire(stored)), Some((Some(false), Some(0))));
    }
}
