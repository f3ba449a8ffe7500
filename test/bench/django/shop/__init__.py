"""The Django project of the benchmark `django`. `QUEUE` chooses Millrace or Celery."""
